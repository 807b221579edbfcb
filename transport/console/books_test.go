package console

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// worker launches a task on most offers, and declines the others.
type worker struct {
	framework.NopScheduler
	name   string
	random *rand.Rand
	n      int
}

func (w *worker) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		if w.random.IntN(4) == 0 {
			continue // it holds the offer
		}
		var reply framework.Reply
		if w.random.IntN(3) > 0 && o.Resources.ContainsQuantities(resource.MustParse("cpus:1;mem:64").Quantities()) {
			w.n++
			reply.Tasks = []msg.TaskInfo{{ID: msg.TaskID(fmt.Sprintf("%s-%d", w.name, w.n)), Resources: resource.MustParse("cpus:1;mem:64"),
				Executor: &msg.ExecutorInfo{ID: "e", Resources: resource.MustParse("cpus:0.1;mem:32")}}}
		}
		framework.Answer(d, reply, o)
	}
}

// short ends every second task at once.
type short struct {
	framework.NopExecutor
	n int
}

func (s *short) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
	if s.n++; s.n%2 == 0 {
		_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskFailed})
	}
}

// The books that events keep current are those that a new read gives, while tasks start and end and agents come and go.
func TestEventsKeepBooksCurrent(t *testing.T) {
	c := inproc.NewCluster(7)
	defer c.Close()
	m := c.AddMaster(master.Config{AwaitProcesses: true}) // tasks of killed agents are leftovers for a while
	executors := host.Executors{"e": func(host.StartInfo) framework.Executor { return &short{} }}
	c.Advance(time.Second)

	var stream *host.EventStream
	m.SubmitSubscribe("", 1_000_000, func(s *host.EventStream, err error) { require.NoError(t, err); stream = s })
	c.Advance(time.Second)
	b := newBooks(stream.State)
	random := rand.New(rand.NewPCG(long.Seed(t), 2))
	seen, leftovers := 0, 0
	for i := range 40 {
		switch {
		case i < 8:
			c.AddAgent(msg.Node(fmt.Sprintf("agent-%d", i)), msg.AgentInfo{Hostname: fmt.Sprint("host-", i), Resources: resource.MustParse("cpus:4;mem:1024;cpus(web):1")}, executors)
		case i%8 == 0:
			c.Kill(msg.Node(fmt.Sprintf("agent-%d", i/8)))
		}
		if i < 4 {
			name := fmt.Sprintf("f%d", i)
			c.AddScheduler(msg.FrameworkInfo{Name: name, Roles: []role.Name{"web"}}, &worker{name: name, random: random})
		}
		c.Advance(time.Duration(random.IntN(40)) * time.Second)
		for {
			x, ok, err := stream.Poll()
			require.NoError(t, err)
			if !ok {
				break
			}
			if x.Event != nil {
				b.apply(x.Event)
				seen++
			}
			if _, ok := x.Event.(master.LeftoverChanged); ok {
				leftovers++
			}
		}
		state, err := c.Ask(msg.GetState{})
		require.NoError(t, err)
		require.Equal(t, plain(newBooks(state.(master.StateResult))), plain(b), "step %d", i)
	}
	require.Greater(t, seen, 200)
	require.NotZero(t, leftovers)
}

// plain has what is shown, without empty rows.
func plain(b *books) map[string]any {
	agents, held := map[offer.AgentID]agentRow{}, map[offer.FrameworkID]map[string]float64{}
	for _, a := range (&feed{books: b}).agentRows(query{limit: maxRows}).Rows {
		agents[offer.AgentID(a.ID)] = a
	}
	for id, u := range b.held {
		if len(u.all) > 0 {
			held[id] = u.all.numbers()
		}
	}
	return map[string]any{"agents": agents, "held": held, "fills": b.fills(), "tasks": len(b.tasks), "offers": len(b.offers), "counts": b.countTasks(), "away": b.away}
}

// A page shows a part of a large cluster, and the part is small: 5,000 agents and 50,000 tasks.
func TestDocumentsStaySmall(t *testing.T) {
	long.Only(t, "builds a large cluster")
	var s master.StateResult
	total := resource.MustParse("cpus:64;mem:262144;disk:1000000")
	for i := range 5000 {
		info := msg.AgentInfo{ID: offer.AgentID(fmt.Sprintf("m-S%d", i)), Hostname: fmt.Sprintf("host-%d", i), Resources: total}
		s.Agents.Agents = append(s.Agents.Agents, master.AgentRow{AgentReport: master.AgentReport{Info: info, Total: total, Connected: true}})
	}
	for i := range 50_000 {
		s.Tasks.Tasks = append(s.Tasks.Tasks, master.TaskReport{Framework: "f", Agent: offer.AgentID(fmt.Sprintf("m-S%d", i%5000)), ID: msg.TaskID(fmt.Sprint(i)),
			Name: "server", State: msg.TaskRunning, Resources: resource.MustParse("cpus:1;mem:1024"), Launched: offer.Time(i)})
	}
	f := &feed{books: newBooks(s), whole: true, version: 1}
	f.roles.at, f.roles.version = time.Now(), 1
	c := &Console{history: &history{}}
	for _, view := range []string{"overview", "agents", "frameworks", "tasks"} {
		began := time.Now()
		d, _, ready := c.document(t.Context(), f, query{view: view, limit: defaultRows})
		text, err := json.Marshal(d)
		require.NoError(t, err)
		require.True(t, ready)
		require.Less(t, len(text), 64<<10, view)
		t.Logf("%s: %d bytes in %v", view, len(text), time.Since(began))
	}
}

func TestUnreachableAgentKeepsItsName(t *testing.T) {
	b := newBooks(master.StateResult{Agents: master.AgentsResult{Unreachable: []master.UnreachableRow{{ID: "a", Hostname: "gpu1"}}}})
	b.apply(master.AgentUnreachable{Agent: master.UnreachableRow{ID: "b", Hostname: "gpu2"}})
	require.Equal(t, []agentRow{{ID: "a", Host: "gpu1", State: admin.Unreachable}, {ID: "b", Host: "gpu2", State: admin.Unreachable}},
		(&feed{books: b}).agentRows(query{text: "gpu", limit: 9}).Rows)
}

func TestEndingTaskIsNotShownAsHealthy(t *testing.T) {
	healthy := msg.TaskStatus{Healthy: new(true)}
	require.Equal(t, new(true), healthOf(&master.TaskReport{State: msg.TaskRunning, Forwarded: healthy}))
	require.Nil(t, healthOf(&master.TaskReport{State: msg.TaskRunning, Killing: true, Forwarded: healthy}))
	require.Nil(t, healthOf(&master.TaskReport{State: msg.TaskKilled, Forwarded: healthy}))

	unhealthy := msg.TaskStatus{Healthy: new(false)}
	require.Equal(t, new(false), healthOf(&master.TaskReport{State: msg.TaskKilled, Forwarded: unhealthy}))
}

func TestSuccessesPushNoFailureOut(t *testing.T) {
	b := newBooks(master.StateResult{})
	for _, state := range []msg.TaskState{msg.TaskFailed, msg.TaskFinished} {
		for i := range 3 * maxEnded {
			b.apply(master.TaskRemoved{Task: &master.TaskReport{ID: msg.TaskID(fmt.Sprint(state, i)), State: state}})
		}
	}

	require.Equal(t, map[string]int{taskFailed: maxEnded, taskFinished: maxEnded}, b.countTasks())
}

func TestListsHaveTheStartOfAMessage(t *testing.T) {
	rows := []taskRow{{Message: "short"}, {Message: "panic: oh\n\ngoroutine 1"}, {Message: strings.Repeat("€", 4000)}}
	shorten(rows)

	require.Equal(t, []taskRow{{Message: "short"}, {Message: "panic: oh …"}, {Message: strings.Repeat("€", 66) + " …"}}, rows)
}
