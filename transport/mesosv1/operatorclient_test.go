package mesosv1_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// counter counts the requests that go through it: whatever sends requests may stand in the place of an *http.Client.
type counter struct{ requests int }

func (c *counter) Do(r *http.Request) (*http.Response, error) {
	c.requests++
	return http.DefaultClient.Do(r)
}

// rareResults have rows that a quiet cluster does not have.
func rareResults() map[msg.OperatorCall]master.Result {
	disk := resource.MustParse("disk(web):5")
	window := offer.Window{Start: 1, Duration: time.Hour}
	return map[msg.OperatorCall]master.Result{
		msg.GetOperations{}: master.OperationsResult{Operations: []master.OperationReport{
			{UUID: msg.UUID{1}, Agent: "a", Framework: "f", ID: "o", Op: reservation.Unreserve{Resources: disk}, State: msg.OperationPending},
			{UUID: msg.UUID{2}, Agent: "a", Op: reservation.Create{Volumes: disk}, State: msg.OperationFailed, Message: "full"}}},
		msg.GetMaintenanceStatus{}: master.MaintenanceStatusResult{Down: []msg.MachineID{{Hostname: "h"}}, Draining: []master.DrainingMachine{
			{ID: msg.MachineID{IP: "10.0.0.1"}, Answers: []master.InverseAnswer{{Framework: "f", Answer: offer.Accepted, At: 7}, {Framework: "g"}}}}},
		msg.GetMaintenanceSchedule{}: master.MaintenanceScheduleResult{Windows: []msg.MaintenanceWindow{{Machines: []msg.MachineID{{Hostname: "h"}}, Window: window}}},
		msg.GetAgents{}: master.AgentsResult{Recovered: []master.RecoveredRow{{Info: msg.AgentInfo{ID: "b", Hostname: "h", Domain: msg.Domain{Region: "r", Zone: "z"}}}},
			Agents: []master.AgentRow{{Offered: disk.Allocate("web"), AgentReport: master.AgentReport{Info: msg.AgentInfo{ID: "a", Hostname: "h", Resources: disk}, Total: disk,
				Registered: 1, Reregistered: 2, Deactivated: true, Drain: &registry.Drain{MaxGrace: time.Second, MarkGone: true, Drained: true}, DrainSince: 3}}}},
		msg.GetFrameworks{}: master.FrameworksResult{
			Completed: []master.FrameworkReport{{Info: msg.FrameworkInfo{ID: "f", Roles: []role.Name{"web"}}, State: master.FrameworkCompleted, Removed: 9}},
			Frameworks: []master.FrameworkRow{{FrameworkReport: master.FrameworkReport{Info: msg.FrameworkInfo{ID: "g", Roles: []role.Name{"*"}}, State: master.FrameworkRecovered, Registered: 1, Subscribed: 2},
				Offers:        []msg.Offer{{ID: "o", Framework: "g", Agent: "a", Hostname: "h", Role: "web", Resources: disk}},
				InverseOffers: []msg.InverseOffer{{ID: "i", Framework: "g", Agent: "a", Window: window}}}}},
		msg.GetTasks{}: master.TasksResult{Unreachable: []master.TaskReport{{ID: "t", Framework: "f", Agent: "a", State: msg.TaskUnreachable, Resources: disk.Allocate("web"),
			Details: &master.TaskDetails{User: "u", Unlimited: []string{"mem"}, Kill: msg.KillPolicy{Grace: 1}, HealthCheck: &msg.HealthCheckInfo{CheckInfo: msg.CheckInfo{TCP: &msg.TCPCheck{Port: 80}}}}}}},
		msg.GetWaiting{}: master.WaitingResult{Frameworks: []master.WaitingRow{{Framework: "f", Role: "web", Unit: disk.Quantities(), Count: 2, Reason: "why", Never: true}}},
		msg.GetWeights{}: master.WeightsResult{Weights: []role.Weight{{Role: "web", Weight: 2.5}}},
		msg.GetQuota{}:   master.QuotaResult{Configs: []quota.Config{{Role: "web", Guarantees: resource.MustParse("cpus:1").Quantities()}}},
	}
}

// The client loses nothing of an answer: a master that says what the client has read says the same.
func TestOperatorClientReads(t *testing.T) {
	c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
	runTask(t, c)
	var says master.Result
	echo := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(context.Context, string, msg.OperatorCall) (master.Result, error) { return says, nil }})
	calls := []msg.OperatorCall{msg.GetHealth{}, msg.GetFlags{}, msg.GetVersion{}, msg.GetMetrics{}, msg.GetMaster{}, msg.GetState{}, msg.GetAgents{}, msg.GetFrameworks{},
		msg.GetExecutors{}, msg.GetTasks{}, msg.GetOperations{}, msg.GetRoles{}, msg.GetWeights{}, msg.GetQuota{}, msg.GetMaintenanceStatus{}, msg.GetMaintenanceSchedule{}, msg.GetWaiting{}}
	for _, protobuf := range []bool{false, true} {
		from, again := &mesosv1.Client{URL: c.URL, Protobuf: protobuf}, &mesosv1.Client{URL: echo.URL, Protobuf: protobuf}
		for _, call := range calls {
			t.Run(fmt.Sprintf("%T protobuf %v", call, protobuf), func(t *testing.T) {
				first, err := from.Ask(t.Context(), call)
				require.NoError(t, err)
				for _, r := range []master.Result{first, rareResults()[call]} {
					if says = r; r == nil {
						continue
					}
					kind := strings.ToUpper(snake(fmt.Sprintf("%T", call)[len("msg."):]))
					want := document(t, "POST", echo.URL+"/api/v1", `{"type":"`+kind+`","get_metrics":{}}`)
					says, err = again.Ask(t.Context(), call)
					require.NoError(t, err)
					require.JSONEq(t, want, document(t, "POST", echo.URL+"/api/v1", `{"type":"`+kind+`","get_metrics":{}}`))
				}
			})
		}
	}
}

// snake writes GetAgents as Get_Agents.
func snake(name string) string {
	var b strings.Builder
	for i, r := range name {
		if i > 0 && r >= 'A' && r <= 'Z' {
			b.WriteByte('_')
		}
		b.WriteRune(r)
	}
	return b.String()
}

// The master gets each call as it was made.
func TestOperatorClientWrites(t *testing.T) {
	disk, one := resource.MustParse("disk(web):5"), []msg.MachineID{{Hostname: "h", IP: "10.0.0.1"}}
	var entry resource.Resource
	for entry = range disk.All() {
	}
	var got msg.OperatorCall
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(_ context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
		got = call
		return nil, nil
	}})
	for _, protobuf := range []bool{false, true} {
		client := mesosv1.Client{URL: c.URL, Protobuf: protobuf}
		for _, call := range []msg.OperatorCall{
			msg.UpdateWeights{Weights: []role.Weight{{Role: "web", Weight: 2.5}}},
			msg.UpdateQuota{Configs: []quota.Config{{Role: "web", Guarantees: resource.MustParse("cpus:1").Quantities()}}, Force: true},
			msg.UpdateQuota{Configs: []quota.Config{{Role: "web"}}, Present: new(false)},
			msg.TeardownFramework{Framework: "f"},
			msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{{Machines: one, Window: offer.Window{Start: 1, Duration: time.Hour}}}},
			msg.UpdateMaintenance{},
			msg.StartMaintenance{Machines: one},
			msg.StopMaintenance{Machines: one},
			msg.DrainAgent{Agent: "a", MaxGrace: 90*time.Second + 1, MarkGone: true},
			msg.DrainAgent{Agent: "a"},
			msg.DeactivateAgent{Agent: "a"},
			msg.ReactivateAgent{Agent: "a"},
			msg.MarkAgentGone{Agent: "a"},
			msg.ChangeAgent{Agent: "a", Op: reservation.Reserve{Resources: disk, Source: resource.MustParse("disk:5")}},
			msg.ChangeAgent{Agent: "a", Op: reservation.Unreserve{Resources: disk}},
			msg.ChangeAgent{Agent: "a", Op: reservation.Unreserve{Resources: disk}, Wait: true},
			msg.ChangeAgent{Agent: "a", Op: reservation.Create{Volumes: disk}},
			msg.ChangeAgent{Agent: "a", Op: reservation.Destroy{Volumes: disk}},
			msg.ChangeAgent{Agent: "a", Op: reservation.Resize{Volume: entry, Grow: disk}},
			msg.ChangeAgent{Agent: "a", Op: reservation.Resize{Volume: entry, Shrink: 1500}},
		} {
			_, err := client.Ask(t.Context(), call)
			require.NoError(t, err, "%#v", call)
			require.Equal(t, call, got)
		}
	}
	client := mesosv1.Client{URL: c.URL}
	for _, call := range []msg.OperatorCall{nil, msg.SubscribeEvents{}, msg.ChangeAgent{Agent: "a"}} {
		_, err := client.Ask(t.Context(), call)
		require.ErrorContains(t, err, "the API has no call for")
	}
}

// A master that does not lead sends an operator to the one that does; a refusal tells its reason.
func TestOperatorClientFindsTheLeader(t *testing.T) {
	leader := newCluster(t, "cpus:1", mesosv1.Options{})
	standby := newCluster(t, "cpus:1", mesosv1.Options{Leader: func() string { return strings.TrimPrefix(leader.URL, "http://") }})
	standby.stop()
	sent := &counter{}
	client := mesosv1.Client{URL: standby.URL, HTTP: sent}
	r, err := client.Ask(t.Context(), msg.GetMaster{})
	require.NoError(t, err)
	require.Equal(t, leader.node.Machine().Info().ID, r.(master.MasterResult).Info.ID)
	require.Positive(t, sent.requests)
	client.HTTP = nil
	_, err = client.Ask(t.Context(), msg.MarkAgentGone{Agent: "nobody"})
	require.ErrorIs(t, err, mesosv1.ErrRefused)
	require.ErrorContains(t, err, "404")
}

func TestOperatorClientFollows(t *testing.T) {
	for _, protobuf := range []bool{false, true} {
		c := newCluster(t, "cpus:4;mem:1024;ports:[1000-2000]", mesosv1.Options{})
		client, enough := mesosv1.Client{URL: c.URL, Protobuf: protobuf}, errors.New("enough")
		var heard []string
		err := client.Follow(t.Context(), func(s master.StateResult) error {
			require.Empty(t, s.Frameworks.Frameworks)
			return runTask(t, c).Call(t.Context(), msg.Teardown{})
		}, func(e master.Event) error {
			switch e := e.(type) {
			case master.FrameworkAdded:
				heard = append(heard, "added "+e.Framework.Info.Name)
			case master.TaskAdded:
				heard = append(heard, "added "+string(e.Task.ID))
			case master.TaskUpdated:
				heard = append(heard, fmt.Sprint(e.Task.ID, " is ", e.Task.State))
			case master.FrameworkRemoved:
				heard = append(heard, "removed "+e.Info.Name)
				_, err := client.Ask(t.Context(), msg.MarkAgentGone{Agent: agentsOf(t, client)[0].Info.ID})
				return err
			case master.AgentRemoved:
				return enough
			}
			return nil
		})
		require.ErrorIs(t, err, enough)
		require.Subset(t, heard, []string{"added f", "added t1", "t1 is TASK_RUNNING", "removed f"})
	}
}

func agentsOf(t *testing.T, c mesosv1.Client) []master.AgentRow {
	r, err := c.Ask(t.Context(), msg.GetAgents{})
	require.NoError(t, err)
	return r.(master.AgentsResult).Agents
}
