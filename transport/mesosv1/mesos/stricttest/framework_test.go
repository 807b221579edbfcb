package stricttest

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	mesosgo "github.com/mesos/mesos-go/api/v1/lib"
	"github.com/mesos/mesos-go/api/v1/lib/backoff"
	"github.com/mesos/mesos-go/api/v1/lib/extras/scheduler/controller"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli"
	"github.com/mesos/mesos-go/api/v1/lib/httpcli/httpsched"
	"github.com/mesos/mesos-go/api/v1/lib/resources"
	sched "github.com/mesos/mesos-go/api/v1/lib/scheduler"
	"github.com/mesos/mesos-go/api/v1/lib/scheduler/calls"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

type plantedBug string

const (
	noBug           plantedBug = ""
	keepsStrays     plantedBug = "keeps a lost task that returns"
	neverReconciles plantedBug = "never reconciles"
	ignoresSize     plantedBug = "ignores an offer's size" // only the added runs have small offers
)

// keeper is a framework on unmodified mesos-go. It keeps one server running, with a ticker and a backoff.
type keeper struct {
	bug    plantedBug
	caller calls.Caller

	mu        sync.Mutex
	id        string
	server    string
	launches  int
	notBefore time.Time
}

func (k *keeper) run(ctx context.Context) {
	go k.reconcile(ctx)

	info := &mesosgo.FrameworkInfo{Name: "web", User: "www", FailoverTimeout: new(86400.0), Checkpoint: new(true)}
	_ = controller.Run(ctx, info, k.caller,
		controller.WithEventHandler(k),
		controller.WithFrameworkID(func() string { return k.id }),
		controller.WithRegistrationTokens(backoff.Notifier(time.Second, 15*time.Second, ctx.Done())))
}

// call ignores errors, because reconcile makes up for lost calls.
func (k *keeper) call(ctx context.Context, call *sched.Call) {
	_ = calls.CallNoData(ctx, k.caller, call.With(calls.Framework(k.id)))
}

func (k *keeper) reconcile(ctx context.Context) {
	for ticks := time.Tick(time.Minute); k.bug != neverReconciles; {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
		}

		k.mu.Lock()
		if k.server != "" {
			k.call(ctx, calls.Reconcile(calls.ReconcileTasks(map[string]string{k.server: ""})))
		}
		k.call(ctx, calls.Reconcile())
		k.mu.Unlock()
	}
}

func (k *keeper) HandleEvent(ctx context.Context, e *sched.Event) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	switch e.Type {
	case sched.Event_SUBSCRIBED:
		k.id = e.Subscribed.FrameworkID.Value
	case sched.Event_OFFERS:
		for _, o := range e.Offers.Offers {
			k.call(ctx, k.answer(o).With(calls.RefuseSeconds(time.Minute)))
		}
	case sched.Event_UPDATE:
		k.update(ctx, e.Update.Status)
	}
	return nil
}

func (k *keeper) answer(o mesosgo.Offer) *sched.Call {
	needs := mesosgo.Resources{resources.NewCPUs(1).Resource, resources.NewMemory(128).Resource}
	fits := resources.ContainsAll(mesosgo.Resources(o.Resources).Unallocate(), needs) || k.bug == ignoresSize
	if k.server != "" || time.Now().Before(k.notBefore) || !fits {
		return calls.Decline(o.ID)
	}

	k.launches++
	k.server = fmt.Sprint("server-", k.launches)
	task := mesosgo.TaskInfo{
		Name:      "server",
		TaskID:    mesosgo.TaskID{Value: k.server},
		AgentID:   o.AgentID,
		Resources: needs,
		Command:   &mesosgo.CommandInfo{Value: new("httpd")},
	}
	return calls.Accept(calls.OfferOperations{calls.OpLaunch(task)}.WithOffers(o.ID))
}

func (k *keeper) update(ctx context.Context, s mesosgo.TaskStatus) {
	task, agent := s.TaskID.Value, s.AgentID.GetValue()
	if len(s.UUID) > 0 {
		k.call(ctx, calls.Acknowledge(agent, task, s.UUID))
	}

	switch s.GetState() {
	case mesosgo.TASK_STAGING, mesosgo.TASK_STARTING, mesosgo.TASK_RUNNING:
		if task != k.server && k.bug != keepsStrays {
			k.call(ctx, calls.Kill(task, agent))
		}
	default:
		if task == k.server {
			k.server = ""
			k.notBefore = time.Now().Add(10 * time.Second)
		}
	}
}

// reporter is a test that keeps its failure.
type reporter struct {
	*testing.T
	report string
}

func (r *reporter) Errorf(format string, args ...any) { r.report += fmt.Sprintf(format, args...) }

// searchKeeper returns the report of a search in virtual time.
func searchKeeper(t *testing.T, bug plantedBug, opts ...offertest.Option) string {
	start := func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		client := httpcli.New(httpcli.Endpoint(c.URL()+"/api/v1/scheduler"), httpcli.Do(c.Client().Do))
		k := &keeper{bug: bug, caller: httpsched.NewCaller(client)}
		go k.run(ctx)

		return func() error {
			if n := len(c.Tasks()); n != 1 {
				return fmt.Errorf("%d servers run", n)
			}
			return nil
		}
	}

	r := &reporter{}
	synctest.Test(t, func(t *testing.T) {
		r.T = t
		mesosv1test.CheckScheduler(r, start, opts...)
	})
	return r.report
}

func TestMesosGoPassesTheFaultSearch(t *testing.T) {
	require.Empty(t, searchKeeper(t, noBug, offertest.WithRuns(long.OrMore(t, 200, long.Or(t, 20, 3)))))
}

func TestFaultSearchFindsBugsOnMesosGo(t *testing.T) {
	printed := regexp.MustCompile("WithSeed\\((\\d+)\\).*WithFaults\\(`([^`]*)`")

	for bug, want := range map[plantedBug]string{keepsStrays: "servers run", neverReconciles: "Reconcile", ignoresSize: "MisusedOffer"} {
		t.Run(string(bug), func(t *testing.T) {
			report := searchKeeper(t, bug, offertest.WithRuns(20))
			require.Contains(t, report, want)

			options := printed.FindStringSubmatch(report)
			seed := must(strconv.ParseUint(options[1], 10, 64))
			require.Contains(t, searchKeeper(t, bug, offertest.WithSeed(seed), offertest.WithFaults(options[2])), want)
		})
	}
}
