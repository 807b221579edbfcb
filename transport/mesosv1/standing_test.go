package mesosv1_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// curious passes on what a scheduler of many tenants needs.
type curious struct {
	framework.NopScheduler
	heard chan any
}

func (c curious) StandingChanged(_ framework.Driver, s msg.Standing) { c.heard <- s }
func (c curious) ResourceOffers(_ framework.Driver, o []msg.Offer)   { c.heard <- o[0] }
func (c curious) StatusUpdate(_ framework.Driver, s msg.TaskStatus)  { c.heard <- s }

func (c curious) UpdateAnswered(_ framework.Driver, _ msg.FrameworkInfo, a msg.UpdateFrameworkAnswer) {
	c.heard <- a
}

// nextHeard skips values of other types.
func nextHeard[T any](t *testing.T, c curious) T {
	for {
		select {
		case heard := <-c.heard:
			if v, ok := heard.(T); ok {
				return v
			}
		case <-time.After(time.Minute):
			t.Fatalf("no %T has come", *new(T))
		}
	}
}

func TestClientServesASchedulerOfManyTenants(t *testing.T) {
	for _, protobuf := range []bool{false, true} {
		t.Run(fmt.Sprint("protobuf ", protobuf), func(t *testing.T) {
			t.Parallel()

			var nodes sync.WaitGroup
			t.Cleanup(nodes.Wait)
			ctx, network := t.Context(), inproc.NewLive(inproc.Config{})

			var leader *host.MasterNode
			api := mesosv1.Wrap(network, mesosv1.Options{
				Leading: func() bool { return leader.Leading() },
				Hand:    func(e msg.Envelope, answered func(error)) { leader.Hand(e, answered) },
			})
			leader, err := host.OpenMaster(ctx, api, master.Config{})
			require.NoError(t, err)
			nodes.Go(func() { _ = leader.Run(ctx) })
			server := httptest.NewServer(api)
			t.Cleanup(server.Close)

			worker := agent.Config{Info: msg.AgentInfo{Hostname: "w", Resources: resource.MustParse("cpus:2;mem:64")}}
			functions := host.Executors{"f": host.Func(func(context.Context, msg.TaskInfo) ([]byte, error) { return nil, nil })}
			nodes.Go(func() { _ = host.RunAgent(ctx, network, worker, functions) })

			c, info := curious{heard: make(chan any, 1000)}, msg.FrameworkInfo{Name: "service", User: "ann", Roles: []role.Name{"ann"}}
			info.ID = "service"
			client := &mesosv1.Client{URL: server.URL, Protobuf: protobuf}
			n, err := host.OpenScheduler(ctx, client, framework.SchedulerConfig{Framework: info}, c)
			require.NoError(t, err)
			nodes.Go(func() { _ = n.Run(ctx) })

			// A task that the API cannot express fails alone.
			o := nextHeard[msg.Offer](t, c)
			good := msg.TaskInfo{ID: "good", Agent: o.Agent, Resources: resource.MustParse("cpus:1"), Executor: &msg.ExecutorInfo{ID: "f"}}
			bad := good
			bad.ID, bad.Container = "bad", "[1]"
			require.NoError(t, n.Driver().Launch([]msg.OfferID{o.ID}, msg.Filters{}, bad, good))
			require.Contains(t, nextHeard[msg.TaskStatus](t, c).Message, "the launch was not accepted")
			require.Equal(t, msg.TaskRunning, nextHeard[msg.TaskStatus](t, c).State)

			// The limit of roles is known.
			for i := range role.DefaultMaxRoles {
				info.Roles = append(info.Roles, role.Name(fmt.Sprint("tenant-", i)))
			}
			require.NoError(t, n.Driver().UpdateFramework(info))
			require.Equal(t, msg.UpdateFrameworkAnswer{MaxRoles: 10_000}, nextHeard[msg.UpdateFrameworkAnswer](t, c))

			// The standing arrives.
			none, err := quota.Parse("ann", "", "cpus:0")
			require.NoError(t, err)
			require.NoError(t, leader.Operate(ctx, "", msg.UpdateQuota{Configs: []quota.Config{none}, Force: true}))
			require.NoError(t, n.Driver().SetHint("ann", &offer.Hint{Unit: good.Resources.Quantities(), Count: 1}))

			var got msg.Standing
			for got.AtLimit == nil {
				got = nextHeard[msg.Standing](t, c)
			}
			atLimit := []msg.RoleAtLimit{{Role: "ann", Limited: "ann", Limit: none.Limits}}
			require.Equal(t, msg.Standing{Workers: 1, Functions: []string{"proffer/function/f"}, Lacking: []int{0}, AtLimit: atLimit}, got)

			// A program can tell that its framework was removed.
			require.NoError(t, leader.Operate(ctx, "", msg.TeardownFramework{Framework: info.ID}))
			require.ErrorIs(t, host.RunScheduler(ctx, client, info, c), msg.ErrFrameworkRemoved)
		})
	}
}
