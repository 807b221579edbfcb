package msg_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// manyTasks returns the report of an agent with n tasks, each with the given bytes of data and of labels.
func manyTasks(n, data, labels int) (r msg.ReregisterAgent) {
	r.Info, r.Total = msg.AgentInfo{ID: "m-S0", Hostname: "h"}, resource.MustParse("cpus:4")
	r.Frameworks = []msg.FrameworkInfo{{ID: "f"}}
	r.Executors = []msg.ExecutorReport{{Info: msg.ExecutorInfo{ID: "x", Framework: "f"}}}
	r.Operations = []msg.OperationReport{{Framework: "f"}}
	label := strings.Repeat("v", labels)
	for i := range n {
		r.Tasks = append(r.Tasks, msg.TaskReport{Framework: "f", State: msg.TaskRunning, Info: msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(i)),
			Agent: "m-S0", Resources: resource.MustParse("cpus:0.1;mem:32"), Command: &msg.CommandInfo{Value: "run", User: "bob"},
			Data: make([]byte, data), Labels: []resource.Label{{Key: "k", Value: &label}}}})
	}
	return r
}

// docs/failures.md §5 a report that fits into one message is sent unchanged.
func TestReportInOneMessage(t *testing.T) {
	for _, r := range long.OrFirst(t, 2, []msg.ReregisterAgent{{}, manyTasks(1, 0, 0), manyTasks(11, 1<<20, 0)}) {
		require.True(t, slices.EqualFunc([]msg.ReregisterAgent{r}, r.Parts(), equalText))
	}
}

func equalText(a, b msg.ReregisterAgent) bool {
	x, err1 := msg.Marshal(a)
	y, err2 := msg.Marshal(b)
	return err1 == nil && err2 == nil && string(x) == string(y)
}

// docs/failures.md §5 masters do not read the data of tasks. If a report is too long only because of them, it goes without them in
// one message, which every master understands.
func TestReportWithoutData(t *testing.T) {
	r := manyTasks(13, 1<<20, 0)
	parts := r.Parts()
	require.Len(t, parts, 1)
	require.False(t, parts[0].More)
	require.Len(t, r.Tasks[0].Info.Data, 1<<20, "the agent's own values stay")
	for i, task := range parts[0].Tasks {
		want := r.Tasks[i]
		want.Info.Agent, want.Info.Data, want.Info.Command = "", nil, &msg.CommandInfo{User: "bob"}
		require.Equal(t, want, task)
	}
}

// docs/failures.md §5 a longer report goes in parts. Together they have the whole report.
func TestReportInParts(t *testing.T) {
	r := manyTasks(20, 0, 1<<20)
	parts := r.Parts()
	require.Len(t, parts, 7)
	last := parts[len(parts)-1]
	var joined msg.ReregisterAgent
	for i, p := range parts {
		require.Equal(t, i < len(parts)-1, p.More)
		require.Equal(t, r.Info.ID, p.Info.ID)
		text, err := msg.Marshal(p)
		require.NoError(t, err)
		require.Less(t, len(text), 5<<20)
		joined.Frameworks, joined.Executors = slices.Concat(joined.Frameworks, p.Frameworks), slices.Concat(joined.Executors, p.Executors)
		joined.Tasks, joined.Operations = slices.Concat(joined.Tasks, p.Tasks), slices.Concat(joined.Operations, p.Operations)
	}
	joined.Info, joined.Total, joined.Capabilities = last.Info, last.Total, last.Capabilities
	for i, task := range r.Tasks {
		r.Tasks[i] = task.Brief()
	}
	require.True(t, reflect.DeepEqual(r, joined), "a task is missing or has changed")
}

// docs/failures.md §5 a master's answer to an agent goes in several messages if it is too long for one.
func TestAnswerInParts(t *testing.T) {
	short := msg.AgentReregistered{Agent: "m-S0", PingTimeout: 1, Reconcile: []msg.RunningTask{{Task: "1"}}}
	require.Equal(t, []msg.AgentReregistered{short}, short.Parts())
	long := short
	long.Reconcile, long.Operations = nil, []msg.OperationReport{{Framework: "f"}}
	for i := range 12_000 {
		name := fmt.Sprint(i, strings.Repeat("<", 240)) // each < is \u003c in JSON
		long.Reconcile = append(long.Reconcile, msg.RunningTask{Framework: "f", Task: msg.TaskID(name)})
	}
	parts := long.Parts()
	require.Len(t, parts, 5)
	joined := short
	joined.Reconcile = nil
	for _, p := range parts {
		require.Equal(t, []any{long.Agent, long.PingTimeout}, []any{p.Agent, p.PingTimeout})
		joined.Reconcile, joined.Operations = append(joined.Reconcile, p.Reconcile...), append(joined.Operations, p.Operations...)
	}
	require.Equal(t, long, joined)
}

// docs/frameworks.md §4 an executor with many pending updates can subscribe: updates that do not fit into the subscription follow
// it.
func TestSubscriptionInParts(t *testing.T) {
	s := msg.SubscribeExecutor{Framework: "f", Executor: "x"}
	for i := range 13 {
		id := msg.TaskID(fmt.Sprint(i))
		s.Tasks = append(s.Tasks, msg.TaskInfo{ID: id, Data: make([]byte, 1<<20)})
		s.Updates = append(s.Updates, msg.TaskStatus{Task: id, Data: make([]byte, 1<<20)})
	}
	parts := s.Parts()
	first := parts[0].(msg.SubscribeExecutor)
	require.Len(t, first.Tasks, 13)
	updates := first.Updates
	for _, p := range parts {
		_, err := msg.Marshal(p)
		require.NoError(t, err)
		if u, ok := p.(msg.ExecutorUpdate); ok {
			updates = append(updates, u.Status)
		}
	}
	require.Equal(t, s.Updates, updates)

	s.Tasks = s.Tasks[:1]
	s.Updates = s.Updates[:1]
	require.Equal(t, []msg.Message{s}, s.Parts())
}
