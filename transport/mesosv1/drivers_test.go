package mesosv1_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// story is a scheduler that uses most of its driver and writes down what it hears.
type story struct {
	framework.NopScheduler
	lines    []string
	launched bool
	ended    int
}

func (s *story) tell(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf(format, args...))
}

func (s *story) Registered(_ framework.Driver, id offer.FrameworkID, _ msg.MasterInfo) {
	s.tell("registered with an id: %v", id != "")
}

func (s *story) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if s.launched {
		_ = framework.Answer(d, framework.Reply{}, offers...)
		return
	}
	s.launched = true
	s.tell("offered %s for %s", offers[0].Resources, offers[0].Role)
	var tasks []msg.TaskInfo
	for _, command := range []string{"true", "false", "sleep"} {
		tasks = append(tasks, msg.TaskInfo{ID: msg.TaskID(command), Resources: resource.MustParse("cpus:1;mem:64"),
			Executor: &msg.ExecutorInfo{ID: msg.ExecutorID(command), Command: &msg.CommandInfo{Value: command}}})
	}
	tasks = append(tasks, msg.TaskInfo{ID: "large", Resources: resource.MustParse("cpus:100"), Command: &msg.CommandInfo{Value: "true"}})
	reply := framework.Reply{Tasks: tasks}
	for _, what := range []string{"cpus:0.5", "cpus:100"} {
		reserved, _ := resource.MustParse(what).PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "web"})
		reply.Operations = append(reply.Operations, msg.Operation{ID: msg.OperationID("reserve-" + what), Do: msg.Reserve(reserved).Do})
	}
	_ = framework.Answer(d, reply, offers[0])
}

func (s *story) OperationUpdate(d framework.Driver, u msg.OperationStatus) {
	s.tell("%s is %s: %q", u.Operation, u.State, u.Message)
	s.end(d)
}

// end asks for a task that never was when all else has ended.
func (s *story) end(d framework.Driver) {
	if s.ended++; s.ended == 6 {
		_ = d.Reconcile(msg.TaskRef{Task: "nobody"})
	}
}

func (s *story) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	s.tell("%s is %s: %q %q", u.Task, u.State, u.Reason, u.Message)
	switch {
	case u.Task == "nobody":
		d.Stop(false)
	case u.Task == "sleep" && u.State == msg.TaskRunning:
		_ = d.Kill("sleep", "", msg.KillPolicy{})
	case u.State.Terminal():
		s.end(d)
	}
}

// A scheduler notices no difference between a master of the same program and one that it reaches over HTTP.
func TestDriversAreAlikeOverHTTP(t *testing.T) {
	var told [][]string
	for _, way := range []string{"one program", "JSON", "protobuf"} {
		network := make(chan *inproc.Network, 1)
		c := newClusterWith(t, "cpus:4;mem:1024", mesosv1.Options{}, func(n *inproc.Network) []host.Option { network <- n; return nil })
		var tr transport.Transport = &mesosv1.Client{URL: c.URL, Protobuf: way == "protobuf"}
		if way == "one program" {
			tr = <-network
		}
		ctx, cancel := context.WithTimeout(t.Context(), waitFor)
		defer cancel()
		s := &story{}
		require.NoError(t, host.RunScheduler(ctx, tr, msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"web"}}, s))
		require.NoError(t, ctx.Err(), "%s: %q", way, s.lines)
		slices.Sort(s.lines) // tasks run side by side
		told = append(told, s.lines)
	}
	require.Len(t, told[0], 12)
	require.Equal(t, told[0], told[1])
	require.Equal(t, told[0], told[2])
}

// What the master refuses ends the session with its reason.
func TestDriverIsRefused(t *testing.T) {
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	err := host.RunScheduler(t.Context(), &mesosv1.Client{URL: c.URL}, msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"not a role"}}, framework.NopScheduler{})
	require.ErrorIs(t, err, host.ErrAborted)
	require.ErrorContains(t, err, "not a role")
}

// faithful tells when its subscription begins and ends.
type faithful struct {
	framework.NopScheduler
	events chan string
}

func (f faithful) Registered(framework.Driver, offer.FrameworkID, msg.MasterInfo) {
	f.events <- "registered"
}
func (f faithful) Reregistered(framework.Driver, msg.MasterInfo) { f.events <- "reregistered" }
func (f faithful) Disconnected(framework.Driver)                 { f.events <- "disconnected" }

// A driver finds the next master, and its framework lives on.
func TestDriverFindsTheNextMaster(t *testing.T) {
	c := mesosv1test.New(t, offertest.WithStandbys(1))
	ctx, cancel := context.WithCancelCause(t.Context())
	s, ended := faithful{events: make(chan string, 10)}, make(chan error, 1)
	go func() {
		info := msg.FrameworkInfo{Name: "f", User: "u", Roles: []role.Name{"web"}, FailoverTimeout: time.Second}
		ended <- host.RunScheduler(ctx, &mesosv1.Client{URL: c.URL()}, info, s)
	}()
	for _, want := range []string{"registered", "disconnected", "reregistered"} {
		select {
		case got := <-s.events:
			require.Equal(t, want, got)
		case <-time.After(waitFor):
			t.Fatalf("not %s in time", want)
		}
		if want == "registered" {
			c.KillLeader()
		}
	}
	cancel(errors.New("enough"))
	require.NoError(t, <-ended)
}
