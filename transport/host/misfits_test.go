package host_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// insisting tries one more task on each offer.
type insisting struct {
	framework.NopScheduler
	needs, executor string
	hints, port     bool
	volumes         []framework.Volume
	tries           int
}

func (s *insisting) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	if s.hints {
		_ = d.SetHint("web", &offer.Hint{Unit: resource.MustParse(s.needs).Quantities(), Count: 1})
	}
}

func (s *insisting) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = 20 * time.Second
		if s.tries++; s.port {
			p.Port()
		}
		p.Launch(msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(s.tries)), Resources: resource.MustParse(s.needs),
			Executor: &msg.ExecutorInfo{ID: "work", Resources: resource.MustParse(s.executor)}}, s.volumes...)
		_ = p.Answer()
	}
}

func TestTaskThatKeepsFittingNoOfferIsLoggedOnce(t *testing.T) {
	const small, large = "cpus:1;mem:64", "cpus:6;mem:64"
	for name, c := range map[string]struct {
		insisting
		says   string
		runs   time.Duration // each task
		agents []int         // their cpus, beside one agent with 4
	}{
		"too large":             {insisting: insisting{needs: large}, says: "lacks=cpus:2 "},
		"too large, with hint":  {insisting: insisting{needs: large, hints: true}, says: "worker-4 has only cpus:4"},
		"hint without port":     {insisting: insisting{needs: small, hints: true, port: true}, says: "lacks=ports:1 ", runs: time.Minute},
		"hint without executor": {insisting: insisting{needs: small, hints: true, executor: "mem:32"}, says: "lacks=mem:32 ", runs: time.Minute},
		"hint without disk":     {insisting: insisting{needs: small, hints: true, volumes: []framework.Volume{{ID: "v", MiB: 7}}}, says: "lacks=disk:7 ", runs: time.Minute},
		"no such volume":        {insisting: insisting{needs: small, volumes: []framework.Volume{{ID: "v"}}}, says: `lacks="volume v"`},
		"perhaps a shared one":  {insisting: insisting{needs: small, volumes: []framework.Volume{{ID: "v"}}}, says: "Capabilities.SharedResources"},
		"no such port":          {insisting: insisting{needs: small + ";ports:[80-80]"}, says: "lacks=ports:[80-80] "},
		"busy":                  {insisting: insisting{needs: "cpus:3;mem:64"}, runs: time.Hour},
		"busy, with hint":       {insisting: insisting{needs: "cpus:3;mem:64", hints: true}, runs: time.Hour},
		"fits another agent":    {insisting: insisting{needs: large}, runs: 30 * time.Second, agents: []int{8}},
		"another agent's port":  {insisting: insisting{needs: small + ";ports:[8-8]", hints: true}, runs: 30 * time.Second, agents: []int{8}},
	} {
		t.Run(name, func(t *testing.T) {
			var text strings.Builder
			log := host.WithLogger(slog.New(slog.NewTextHandler(&text, nil)))
			work := host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
				select {
				case <-time.After(c.runs):
				case <-ctx.Done():
				}
				return nil, nil
			})
			synctest.Test(t, func(t *testing.T) {
				network := inproc.NewLive(inproc.Config{})
				defer network.Close()
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				var nodes sync.WaitGroup
				defer nodes.Wait()
				nodes.Go(func() {
					_ = host.RunMaster(ctx, network, master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}, log)
				})
				synctest.Wait()
				for _, cpus := range append(c.agents, 4) {
					total := fmt.Sprintf("mem:999;disk:99;cpus:%d;ports:[%[1]d-%d]", cpus, cpus+3)
					info := msg.AgentInfo{Hostname: fmt.Sprint("worker-", cpus), Resources: resource.MustParse(total)}
					nodes.Go(func() { _ = host.RunAgent(ctx, network, agent.Config{Info: info}, host.Executors{"work": work}, log) })
				}
				require.NoError(t, host.RunScheduler(ctx, network, msg.FrameworkInfo{Roles: []role.Name{"web"}}, &c.insisting, log))
			})
			warnings := strings.Count(text.String(), "keeps fitting no offer") + strings.Count(text.String(), "task gets no offer")
			require.Equal(t, min(len(c.says), 1), warnings, text.String())
			require.Contains(t, text.String(), c.says)
		})
	}
}
