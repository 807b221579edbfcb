package mesosv1test_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// addressReader launches a task on each agent, with the agent's name, and keeps the addresses of its offer and its updates.
type addressReader struct {
	framework.NopScheduler
	offered  map[msg.TaskID]string
	networks map[msg.TaskID][]msg.NetworkInfo
}

func (r *addressReader) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		r.offered[msg.TaskID(o.Hostname)] = o.IP

		plan := framework.Plan(d, o)
		plan.Launch(msg.TaskInfo{ID: msg.TaskID(o.Hostname), Resources: o.Resources, Command: &msg.CommandInfo{Value: "httpd"}})
		report(plan.Answer())
	}
}

func (r *addressReader) StatusUpdate(_ framework.Driver, s msg.TaskStatus) {
	r.networks[s.Task] = append(r.networks[s.Task], s.Networks...)
}

func TestOffersAndUpdatesHaveTheirAgentsAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own := msg.AgentInfo{IP: "127.0.9.9", Resources: resource.MustParse(offertest.DefaultAgent)}
		c := mesosv1test.New(t, offertest.WithAgents(2, offertest.DefaultAgent), offertest.WithAgent("own", own),
			offertest.WithDeployment(offertest.DeployDaemons))
		c.AddAgent("late", offertest.DefaultAgent)

		r := &addressReader{offered: map[msg.TaskID]string{}, networks: map[msg.TaskID][]msg.NetworkInfo{}}
		connect(t.Context(), c, r)
		c.Advance(time.Minute)

		for task, address := range map[msg.TaskID]string{"agent-1": "127.0.0.1", "agent-2": "127.0.0.2", "own": "127.0.9.9", "late": "127.0.0.4"} {
			require.Equal(t, address, r.offered[task])

			network := msg.NetworkInfo{IPs: []string{address}}
			require.Equal(t, []msg.NetworkInfo{network, network}, r.networks[task], "TASK_STARTING and TASK_RUNNING of %s", task)
		}
	})
}

func TestMaintenanceMayNameAnAgentWithAnyAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mesosv1test.New(t).Do(func(o *offertest.Cluster) {
			window := msg.MaintenanceWindow{
				Machines: []msg.MachineID{{Hostname: "agent-1", IP: "192.0.2.1"}},
				Window:   offer.Window{Start: o.Now().Add(time.Hour), Duration: time.Hour},
			}

			require.NoError(t, o.Operate(msg.UpdateMaintenance{Windows: []msg.MaintenanceWindow{window}}))
			require.Equal(t, window.Window, o.Snapshot().Master.Agents[0].Window)
		})
	})
}
