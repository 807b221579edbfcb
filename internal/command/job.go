package command

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	patience  = 10 * time.Second // time without a suitable offer until the reason is printed
	refuseFor = 2 * time.Second  // filter for offers that are too small; a later one may be larger
	comeBack  = time.Minute      // the master keeps the task for this time after a disconnection
	retry     = 500 * time.Millisecond
	farewell  = 2 * time.Second  // timeout of the last call
	inWords   = 30 * time.Second // timeout for the agent's own update after the master has reported the last state
)

// job runs a command on a cluster and returns its exit status. One goroutine runs it, and another one reads the master's events.
type job struct {
	runOptions
	stdout, stderr io.Writer
	tell           func(string)
	client         mesosv1.Client
	events         chan event

	stream *mesosv1.Stream // the latest one; nil: not yet subscribed
	task   msg.TaskID      // "" not launched
	at     msg.Offer       // the offer that it was launched on
	most   *msg.Offer      // the largest one that was too small
	state  string          // last reported state of the task
	killed bool
	output *follower // nil until the task runs

	summary msg.TaskStatus   // the last state, but without the exit status: only the agent's own update has it
	waited  <-chan time.Time // timeout for that update; nil if there is no summary
}

// event is a message of the master, or an error that ends the job.
type event struct {
	stream  *mesosv1.Stream
	message msg.Message
	err     error
}

func newJob(o runOptions, stdout, stderr io.Writer, tell func(string)) *job {
	return &job{runOptions: o, stdout: stdout, stderr: stderr, tell: tell, events: make(chan event),
		client: mesosv1.Client{HTTP: httpClient(o.tls), User: o.credential.Principal, Password: o.credential.Secret}}
}

// run runs the command to its end. When ctx ends, it kills the task; when atOnce ends, it returns without waiting. An error from lost
// means that the cluster has ended.
func (j *job) run(ctx, atOnce context.Context, lost <-chan error) (status int, err error) {
	all, hangUp := context.WithCancel(atOnce)
	defer hangUp()
	go j.listen(all)
	defer j.leave()
	late, interrupted := time.After(patience), ctx.Done()
	for {
		select {
		case e := <-j.events:
			if e.err != nil {
				return cli.ExitFail, e.err
			}
			if end := j.hear(all, e); end != nil {
				return j.end(*end)
			}
		case <-j.stuck():
			j.kill(all) // the reader of the output has gone, or the output cannot be written
		case <-late:
			if j.task == "" {
				j.tell(j.whyWaiting())
			}
		case <-j.waited:
			return j.end(j.summary)
		case <-interrupted:
			if interrupted = nil; j.task == "" {
				return cli.ExitInterrupted, nil
			}
			j.kill(all)
		case err := <-lost:
			return cli.ExitFail, err
		case <-atOnce.Done():
			return cli.ExitInterrupted, nil
		}
	}
}

// listen subscribes, and subscribes again after each disconnection, until ctx ends.
func (j *job) listen(ctx context.Context) {
	say := func(e event) {
		select {
		case j.events <- e:
		case <-ctx.Done():
		}
	}
	info := msg.FrameworkInfo{Name: "proffer run " + j.name, User: userName(), Principal: j.credential.Principal, Roles: []role.Name{j.role},
		FailoverTimeout: comeBack, Capabilities: msg.Capabilities{MultiRole: true, ReservationRefinement: true}}
	for since := time.Now(); ctx.Err() == nil; {
		s, err := j.subscribe(ctx, info)
		if err == nil {
			info.ID = s.Subscribed.Framework
			say(event{stream: s, message: s.Subscribed})
			for err == nil {
				var m msg.Message
				if m, err = s.Next(); err == nil {
					say(event{message: m})
				}
			}
			since = time.Now()
		}
		if info.ID == "" && errors.Is(err, syscall.ECONNREFUSED) {
			err = fmt.Errorf("%w; no master listens there, and proffer local starts one", err)
		}
		if info.ID == "" || errors.Is(err, mesosv1.ErrSubscription) || time.Since(since) > comeBack {
			say(event{err: err})
			return
		}
		select {
		case <-time.After(retry):
		case <-ctx.Done():
		}
	}
}

// subscribe subscribes with the first master that answers: a standby names the leader.
func (j *job) subscribe(ctx context.Context, info msg.FrameworkInfo) (s *mesosv1.Stream, err error) {
	for _, master := range j.masters {
		client := j.client
		client.URL = master
		if s, err = client.Subscribe(ctx, msg.Subscribe{Framework: info}); err == nil || errors.Is(err, mesosv1.ErrSubscription) {
			return s, err
		}
	}
	return nil, err
}

// hear handles an event. It returns the last status if the task has ended.
func (j *job) hear(ctx context.Context, e event) (end *msg.TaskStatus) {
	switch m := e.message.(type) {
	case msg.Subscribed:
		j.stream = e.stream
		if j.task != "" { // after a disconnection: ask for the current state, because updates may be lost
			j.call(ctx, msg.Reconcile{Tasks: []msg.TaskRef{{Task: j.task, Agent: j.at.Agent}}})
		}
		if j.killed {
			j.kill(ctx)
		}
	case msg.Offers:
		j.choose(ctx, m.Offers)
	case msg.Update:
		return j.update(ctx, m.Status)
	}
	return nil
}

// choose launches the task on the first offer that it fits into, and refuses all others.
func (j *job) choose(ctx context.Context, offers []msg.Offer) {
	var others []msg.OfferID
	for _, o := range offers {
		found, fits := o.Resources.Find(j.needs)
		if j.task != "" || !fits {
			others = append(others, o.ID)
			if j.most == nil || j.most.Resources.Quantity("cpus") < o.Resources.Quantity("cpus") {
				j.most = &o
			}
			continue
		}
		j.task, j.at = newTaskID(j.name), o
		j.call(ctx, msg.Accept{Offers: []msg.OfferID{o.ID}, Operations: []msg.Operation{msg.Launch(msg.TaskInfo{ID: j.task, Name: j.name,
			Agent: o.Agent, Resources: found, Command: &msg.CommandInfo{Value: j.command[0], Arguments: j.command}})}})
	}
	if len(others) > 0 {
		j.call(ctx, msg.Decline{Offers: others, Filters: msg.Filters{Refuse: refuseFor}})
	}
	if j.task != "" {
		j.call(ctx, msg.Suppress{})
	}
}

// newTaskID returns a unique task id that contains the name.
func newTaskID(name string) msg.TaskID {
	word := regexp.MustCompile(`[^A-Za-z0-9_]+`).ReplaceAllString(name, "-")
	return msg.TaskID(strings.Trim(word[:min(len(word), 40)]+"-"+strings.ToLower(rand.Text()[:10]), "-"))
}

// update prints a new state and acknowledges it. It returns the status if the task has ended.
func (j *job) update(ctx context.Context, s msg.TaskStatus) (end *msg.TaskStatus) {
	if s.UUID != (msg.UUID{}) {
		j.call(ctx, msg.Acknowledge{Agent: s.Agent, Task: s.Task, UUID: s.UUID})
	}
	if s.Task != j.task || s.State.String() == j.state {
		return nil
	}
	if s.Reason == msg.ReasonReconciliation && (s.State == msg.TaskFinished || s.State == msg.TaskFailed || s.State == msg.TaskKilled) {
		if j.waited == nil {
			j.summary, j.waited = s, time.After(inWords)
		}
		return nil
	}
	if j.state == "" && s.Source == msg.SourceMaster && s.State.Terminal() && s.State != msg.TaskError && !j.killed {
		j.task = "" // the offer was rescinded before the launch arrived
		j.call(ctx, msg.Revive{})
		return nil
	}
	j.state = s.State.String()
	if j.output == nil {
		j.output = j.follow(ctx)
	}
	if s.State.Terminal() {
		return &s
	}
	j.tell(fmt.Sprintf("%v on %s", s.State, j.at.Hostname))
	return nil
}

// end waits for the rest of the output, and returns the command's exit status.
func (j *job) end(s msg.TaskStatus) (status int, err error) {
	err = j.output.finish()
	text := s.State.String()
	if s.Message != "" {
		text += ": " + s.Message
	}
	j.tell(text)
	return commandStatus(s), err
}

// kill ends the task: it gets SIGTERM, and SIGKILL when its time is over.
func (j *job) kill(ctx context.Context) {
	j.killed = true
	j.call(ctx, msg.Kill{Task: j.task, Agent: j.at.Agent})
}

// call sends a call. After an error the job subscribes again, and repeats the calls that matter.
func (j *job) call(ctx context.Context, m msg.Message) {
	if err := j.stream.Call(ctx, m); err != nil && ctx.Err() == nil {
		text := "lost the contact to the master, and looks for it"
		if j.killed {
			text += " to kill the task; another interrupt leaves at once"
		}
		j.tell(fmt.Sprintf("%s: %v", text, err))
		_ = j.stream.Close()
	}
}

// stuck returns a channel that is closed when the output cannot be copied. After the task was killed for this it returns nil.
func (j *job) stuck() <-chan struct{} {
	if j.output == nil || j.killed {
		return nil
	}
	return j.output.stopped
}

// leave removes the framework, and so also a running task.
func (j *job) leave() {
	if j.stream == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	_ = j.stream.Call(ctx, msg.Teardown{}) // an error: the master removes it after comeBack
	_ = j.stream.Close()
}

// whyWaiting returns the reason why the command has not started.
func (j *job) whyWaiting() string {
	if j.most == nil {
		return fmt.Sprintf("still waiting: the master has sent no offer yet. Either no agent has registered, or others use all resources, or role %q has reached its limit", j.role)
	}
	var lacks []string
	for _, name := range j.needs.Names() {
		if need, most := j.needs.Quantity(name), j.most.Resources.Quantity(name); most < need {
			lacks = append(lacks, fmt.Sprintf("%s:%v, and the command needs %s:%v", name, most, name, need))
		}
	}
	return fmt.Sprintf("still waiting: no offer was large enough. The largest, of %s, has %s", j.most.Hostname, strings.Join(lacks, "; "))
}

var (
	exited   = regexp.MustCompile(`exited with status (\d+)`)
	signaled = regexp.MustCompile(`terminated with signal ([A-Za-z0-9 ]+)`)
)

// commandStatus returns a command's exit status as a shell does. Mesos reports it only in the text of the message.
func commandStatus(s msg.TaskStatus) int {
	if m := exited.FindStringSubmatch(s.Message); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil && (n > 0 || s.State != msg.TaskFailed) {
			return n
		}
	}
	if m := signaled.FindStringSubmatch(s.Message); m != nil {
		for n := syscall.Signal(1); n < 65; n++ {
			if strings.EqualFold(strings.TrimSpace(m[1]), n.String()) {
				return 128 + int(n)
			}
		}
	}
	switch s.State {
	case msg.TaskFinished:
		return cli.ExitOK
	case msg.TaskKilled: // before the command was started
		return cli.ExitInterrupted
	}
	return cli.ExitFail
}
