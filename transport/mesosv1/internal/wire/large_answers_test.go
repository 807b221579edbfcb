package wire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

func randomTasks(random *rand.Rand, count int) (r master.TasksResult) {
	for i := range count {
		id := msg.TaskID(fmt.Sprint("task-", i))
		task := master.TaskReport{ID: id, Framework: "f", Agent: "a", Name: `a"]}\`[random.IntN(5):], State: msg.TaskRunning}
		task.Resources = resource.MustParse(fmt.Sprintf("cpus:%d;mem:64;disk:5;ports:[80-%d]", 1+random.IntN(3), 80+random.IntN(3)))
		task.Forwarded = msg.TaskStatus{Task: id, State: msg.TaskRunning, Data: make([]byte, random.IntN(300))}
		r.Tasks = append(r.Tasks, task)
	}
	return r
}

// A large text has an outline and a cache of resources. They change no result and no error.
func TestLargeTextsAreReadLikeSmallOnes(t *testing.T) {
	random := long.Rand(t)
	read := func(text []byte, large int) (r master.TasksResult, fault string) {
		c := &codec{reading: true}
		err := c.readJSON(text, large, func(o *Object) { tasksResult(o, &r) })
		return r, fmt.Sprint(err)
	}

	for round := range long.Or(t, 2000, 100) {
		tasks := randomTasks(random, 6)
		text, err := Encode(nil, Form{Master: &Address{}, Operator: true}, func(o *Object) { tasksResult(o, &tasks) })
		require.NoError(t, err)

		if random.IntN(2) == 0 {
			var spaced bytes.Buffer
			require.NoError(t, json.Indent(&spaced, text, " ", " "))
			text = spaced.Bytes()
		}
		require.NotEmpty(t, outlineOf(text))

		for range round % 3 {
			text[random.IntN(len(text))] = text[random.IntN(len(text))]
		}

		want, wantFault := read(text, len(text)+1)
		got, gotFault := read(text, 0)
		require.Equal(t, wantFault, gotFault, "%s", text)
		require.Equal(t, want, got, "%s", text)
	}
}

func TestBriefAnswerLacksOnlyStatusesThatSayNothing(t *testing.T) {
	statuses := []msg.TaskStatus{
		{State: msg.TaskRunning},
		{State: msg.TaskRunning, Message: "slow"},
		{State: msg.TaskRunning, Reason: msg.ReasonReconciliation},
		{State: msg.TaskRunning, Data: []byte("x")},
		{State: msg.TaskRunning, Labels: []resource.Label{{Key: "k"}}},
		{State: msg.TaskRunning, Healthy: new(false)},
		{State: msg.TaskFinished},
	}

	var state master.StateResult
	for _, status := range statuses {
		status.Task = "t"
		state.Tasks.Tasks = append(state.Tasks.Tasks, master.TaskReport{ID: "t", State: status.State, Forwarded: status})
	}

	ask := func(brief bool) []master.TaskReport {
		asked, err := CallOf(msg.GetState{})
		require.NoError(t, err)
		asked.Brief = brief
		text, err := asked.Encode(JSON)
		require.NoError(t, err)

		got, err := DecodeOperatorCall(JSON, text)
		require.NoError(t, err)
		text, err = got.EncodeAnswer(Form{Master: &Address{}}, state)
		require.NoError(t, err)

		answer, err := asked.DecodeAnswer(JSON, text)
		require.NoError(t, err)
		return answer.(master.StateResult).Tasks.Tasks
	}

	want := ask(false)
	require.NotZero(t, want[0].Forwarded)
	want[0].Forwarded = msg.TaskStatus{}
	require.Equal(t, want, ask(true))
}
