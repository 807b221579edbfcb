package steps_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// This file generates a GPU cluster with the default rules and no quota. Jobs of many sizes leave fragments on most agents, which a cluster
// with one size for each team never shows. The proportions roughly follow Alibaba's cluster-trace-gpu-v2023.

const (
	jobSizes     = 100
	jobsOfAgent  = 9 // they ask for about one and a half times the GPUs
	agentsOfTeam = 12
)

var machineTypes = []struct {
	percent int
	has     string
}{
	{45, "cpus:96;mem:393216;gpus:8"},
	{30, "cpus:104;mem:524288;gpus:2"},
	{10, "cpus:16;mem:131072;gpus:2"},
	{5, "cpus:128;mem:786432;gpus:8"},
	{5, "cpus:32;mem:131072;gpus:4"},
	{3, "cpus:64;mem:262144;gpus:2"},
	{2, "cpus:8;mem:32768;gpus:1"},
}

var gpuScenes = []scene{
	{"start", msg.AgentRegistered{}, (*site).registerAgents},
	{"teams fill", msg.RunTasks{}, (*site).fillGPUs},
	{"steady", msg.RunTasks{}, (*site).endTasksOneByOne},
	{"gangs arrive", nil, (*site).submitGPUGangs},
	{"teams leave", master.FrameworkRemoved{}, (*site).dismissTeams},
	{"failover", msg.AgentReregistered{}, (*site).failOver},
}

func newGPUSite(tb testing.TB, agents int, clock func() time.Duration) *site {
	s := newEmptySite(tb, master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}, clock)
	random := rand.New(rand.NewPCG(1, 2))

	for i := range agents {
		total := drawMachine(random)
		s.agents = append(s.agents, &agent{site: s, info: msg.AgentInfo{Hostname: fmt.Sprint("node-", i), Resources: total}, total: total})
	}

	for i := range agents / agentsOfTeam {
		name := fmt.Sprint("team-", i)
		team := s.addScheduler(name, role.Name(name))
		team.waiting = nil
		s.teams = append(s.teams, team)
	}

	sizes := drawJobSizes(random)
	popularity := rand.NewZipf(random, 1.5, 3, jobSizes-1) // the first ten sizes have two thirds of the jobs
	for range jobsOfAgent * agents {
		s.teams[random.IntN(len(s.teams))].submit(sizes[popularity.Uint64()])
	}
	return s
}

func drawMachine(random *rand.Rand) resource.Resources {
	lot := random.IntN(100)

	i := 0
	for ; lot >= machineTypes[i].percent; i++ {
		lot -= machineTypes[i].percent
	}
	return resource.MustParse(machineTypes[i].has + ";disk:1000000;ports:[31000-32000]")
}

// drawJobSizes returns the most popular size first. Most jobs need one GPU, some need none, and only rare ones need several.
func drawJobSizes(random *rand.Rand) (sizes []resource.Quantities) {
	for i := range jobSizes {
		gpus := 1
		switch {
		case i%6 == 5:
			gpus = 0
		case i >= 30 && i%5 == 0:
			gpus = 2 << random.IntN(3)
		}

		cpus := float64(max(gpus, 1)*(30+random.IntN(120))) / 10
		mem := int(cpus * float64(2048+random.IntN(3072)))
		sizes = append(sizes, resource.MustParse(fmt.Sprintf("cpus:%v;mem:%d;gpus:%d", cpus, mem, gpus)).Quantities())
	}
	return sizes
}

func (f *scheduler) submit(unit resource.Quantities) {
	at := slices.IndexFunc(f.waiting, func(shape offer.Shape) bool { return shape.Unit.Equal(unit) })
	if at < 0 {
		at = len(f.waiting)
		f.waiting = append(f.waiting, offer.Shape{ID: int64(at + 1), Unit: unit})
	}

	f.waiting[at].Count++
}

func (s *site) fillGPUs() {
	for _, team := range s.teams {
		team.subscribe()
	}
	s.pass(2 * time.Second)

	var used, total resource.Scalar
	for _, a := range s.agents {
		total += a.total.Quantity("gpus")
		for _, t := range a.tasks {
			used += t.Info.Resources.Quantity("gpus")
		}
	}
	require.Greater(s.tb, used.Float(), 0.8*total.Float(), "the cluster is not full")
}

// endTasksOneByOne ends thirty tasks in three seconds. Their teams submit them again.
func (s *site) endTasksOneByOne() {
	for i := range 30 {
		a := s.agents[i*len(s.agents)/30]
		for _, t := range a.tasks[:min(len(a.tasks), 1)] {
			a.report(t, msg.TaskFinished, "")
			t.owner.submit(t.Info.Resources.Quantities())
			t.owner.sendHint()
		}
		s.pass(oneCycle)
	}
}

// submitGPUGangs gives each tenth team a gang, which comes before its other jobs.
func (s *site) submitGPUGangs() {
	member := resource.MustParse("cpus:32;mem:131072;gpus:4").Quantities()
	for _, team := range everyTenth(s.teams, 1) {
		team.waiting = slices.Insert(team.waiting, 0, offer.Shape{ID: jobSizes + 1, Unit: member, Members: 2, Count: 2})
		team.sendHint()
	}
	s.pass(3 * time.Second)
}

// dismissTeams frees a tenth of the cluster at one instant.
func (s *site) dismissTeams() {
	for _, team := range everyTenth(s.teams, 0) {
		team.leave()
	}
	s.pass(3 * time.Second)
}

func TestTheGPUClusterPlaysItsScenes(t *testing.T) {
	s := newGPUSite(t, 3*agentsOfTeam, func() time.Duration { return 0 })
	for _, sc := range gpuScenes {
		s.play(sc)
		require.NoError(t, s.master.Check(), "after the scene %q", sc.name)
	}
}
