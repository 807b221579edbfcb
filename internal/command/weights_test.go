//go:build unix

package command

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// onePerOffer has endless work, and starts one command of one cpu on each offer.
type onePerOffer struct {
	framework.NopScheduler
	started, finished atomic.Int64
}

func (s *onePerOffer) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	needs := resource.MustParse("cpus:1;mem:64")
	for _, o := range offers {
		reply := framework.Reply{RefuseFor: offer.NoRefusal}
		if o.Resources.Contains(needs) {
			n := s.started.Add(1)
			command := &msg.CommandInfo{Shell: true, Value: fmt.Sprintf("sleep 1.%d", n*7%10)}
			reply.Tasks = []msg.TaskInfo{{ID: msg.TaskID(fmt.Sprint("task-", n)), Resources: needs, Command: command}}
		}
		_ = framework.Answer(d, reply, o)
	}
}

func (s *onePerOffer) StatusUpdate(_ framework.Driver, u msg.TaskStatus) {
	if u.State == msg.TaskFinished {
		s.finished.Add(1)
	}
}

// Two frameworks over HTTP with weights 2 and 1 settle at 4 and 2 of 6 cpus, although the lighter one had all of them first.
//
// docs/roles.md §2
func TestWeightsDecideOnARealMaster(t *testing.T) {
	long.Only(t, "runs real commands for some seconds")
	dir := t.TempDir()
	m, words := startDaemon(t, "master", "--registry", filepath.Join(dir, "registry"))
	url := words[1]
	agent, _ := startDaemon(t, "agent", "--master", url, "--work-dir", filepath.Join(dir, "agent"), "--resources", "cpus:6;mem:384;disk:100")
	operator := mesosv1.Client{URL: url}
	_, err := operator.Ask(t.Context(), msg.UpdateWeights{Weights: []role.Weight{{Role: "heavy", Weight: 2}}})
	require.NoError(t, err)

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer func() { cancel(); running.Wait() }()
	start := func(name role.Name) *onePerOffer {
		s := &onePerOffer{}
		running.Go(func() {
			_ = host.RunScheduler(ctx, &mesosv1.Client{URL: url}, msg.FrameworkInfo{Name: string(name), Roles: []role.Name{name}}, s)
		})
		return s
	}
	// await reads the cpus of both roles until done is true.
	await := func(what string, done func(heavy, light int) bool) {
		for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
			r, err := operator.Ask(ctx, msg.GetTasks{})
			require.NoError(t, err)
			cpus := map[role.Name]int{}
			for _, task := range r.(master.TasksResult).Tasks {
				if !task.State.Terminal() {
					cpus[task.Role]++
				}
			}
			if done(cpus["heavy"], cpus["light"]) {
				return
			}
			require.False(t, time.Now().After(deadline), "%s: the roles have %v", what, cpus)
		}
	}
	lighter := start("light")
	await("one framework fills the agent", func(_, light int) bool { return light == 6 })
	heavier := start("heavy")
	await("they settle", func(heavy, light int) bool { return heavy == 4 && light == 2 })
	before := lighter.finished.Load()
	await("they stay there while tasks end", func(heavy, light int) bool {
		require.True(t, heavy <= 4 && light <= 2, "they have %d and %d cpus", heavy, light)
		return heavy == 4 && light == 2 && heavier.finished.Load() >= 8 && lighter.finished.Load() >= before+4
	})
	cancel()
	running.Wait()
	agent.finish(t)
	m.finish(t)
}
