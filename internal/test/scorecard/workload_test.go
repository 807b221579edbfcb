package scorecard

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/role"
)

const (
	gibPerCPU = 4   // on each agent
	forever   = 1e6 // seconds; no workload lasts half as long
)

// A workload is a cluster of equal agents, and its tenants.
type workload struct {
	agents, cpus int
	smallAgents  int // so many of the first agents have one CPU less
	racks        int // the agents are divided evenly among them; 0: none
	gpus         int // of the last agent
	lateCPUs     int // of an agent that joins after a minute
	maintenance  int // seconds, at the start, for the first agent; only on a cluster
	slots        int // of the one semaphore
	lasts        int // seconds; 0: as long as the engine's number of jobs takes
	hasEstimates bool
	countsWaste  bool // only for one agent, because elsewhere a victim may rightly restart at once
	reclaim      queue.Reclaim
	tenants      []*tenant
}

type tenant struct {
	name             string
	team             string // the parent of its role, with weight 1; "": none
	weight           int
	guarantee, limit int // CPUs; 0: none
	reservedAgents   int // the CPUs of so many of the last agents are reserved for it; only one tenant may have any
	rack             int // its jobs run only there, counted from 1; 0: anywhere
	framework        frameworkKind
	streams          []stream
}

// A frameworkKind says which scheduler launches a tenant's jobs on a cluster. All but viaBatch serve only one size of jobs.
type frameworkKind string

const (
	viaBatch frameworkKind = ""
	hinted   frameworkKind = "hinted"
	unhinted frameworkKind = "unhinted"
	stateful frameworkKind = "stateful" // unhinted, and each task needs the volume that the first has created
	decliner frameworkKind = "decliner" // sends hints, but declines every offer with a zero filter
)

// A stream has callers that each submit a job, wait for its end, and pause. Times are mean seconds.
type stream struct {
	callers              int
	cpus, gib, gpus      int // of each member
	members              int // of a gang; 0: one
	priority             int
	executorGiB          int
	begins, takes, pause float64
	needsSlot, isService bool
	isOnce               bool // each caller submits only one job
	isExact              bool // each job takes just the mean, so jobs that start together end together
}

func (w *workload) add(weight int, first stream) *tenant {
	letter := 'a' + rune(len(w.tenants))
	t := &tenant{name: string(letter), weight: weight, streams: []stream{first}}
	w.tenants = append(w.tenants, t)
	return t
}

func (t *tenant) add(s stream) { t.streams = append(t.streams, s) }

func (t *tenant) role() role.Name {
	if t.team == "" {
		return role.Name(t.name)
	}
	return role.Name(t.team + "/" + t.name)
}

func (w *workload) totalCPUs() int { return w.agents*w.cpus - w.smallAgents + w.lateCPUs }

func (w *workload) has(kind frameworkKind) bool {
	return slices.ContainsFunc(w.tenants, func(t *tenant) bool { return t.framework == kind })
}

// size returns the dominant resource of one member, in CPUs. GPUs do not count: fair shares divide only what all tenants need.
func (s stream) size() float64 { return max(float64(s.cpus), float64(s.gib)/gibPerCPU) }

func (s stream) memberCount() int { return max(s.members, 1) }

// demand returns the CPUs that t would use on average if its jobs never waited, within its limit, its rack and the GPUs.
func (w *workload) demand(t *tenant) (cpus float64) {
	for _, s := range t.streams {
		members := s.callers * s.memberCount()
		if s.gpus > 0 {
			members = min(members, w.gpus/s.gpus)
		}
		cpus += float64(members) * s.size() * s.takes / (s.takes + s.pause)
	}

	if t.limit > 0 {
		cpus = min(cpus, float64(t.limit))
	}
	if t.rack > 0 {
		cpus = min(cpus, float64(w.totalCPUs()/w.racks))
	}
	return cpus
}

// fairShares returns the weighted max-min shares in CPUs, as if jobs were divisible. It assumes that no two tenants need the same rack,
// and that either all tenants are in teams or none.
func (w *workload) fairShares() map[*tenant]float64 {
	wanted := map[*tenant]float64{}
	slots := map[*tenant]float64{}
	for _, t := range w.tenants {
		wanted[t] = w.demand(t)
		if first := t.streams[0]; first.needsSlot {
			slots[t] = wanted[t] / first.size()
		}
	}

	for t, share := range divide(float64(w.slots), w.tenants, slots) { // any order: each sets its own key
		wanted[t] = share * t.streams[0].size()
	}

	if w.tenants[0].team != "" {
		return w.divideByTeams(wanted)
	}
	return divide(float64(w.totalCPUs()), w.tenants, wanted)
}

// divideByTeams divides the cluster among the teams, and each team's share among its members.
func (w *workload) divideByTeams(wanted map[*tenant]float64) map[*tenant]float64 {
	var teams []*tenant
	byName := map[string]*tenant{}
	members := map[*tenant][]*tenant{}
	for _, t := range w.tenants {
		team := byName[t.team]
		if team == nil {
			team = &tenant{weight: 1}
			byName[t.team] = team
			teams = append(teams, team)
		}

		members[team] = append(members[team], t)
		wanted[team] += wanted[t]
	}

	shares := divide(float64(w.totalCPUs()), teams, wanted)
	for _, team := range teams {
		maps.Copy(shares, divide(shares[team], members[team], wanted))
	}
	return shares
}

// divide does progressive filling, in steps of one percent. Guarantees come first.
func divide(total float64, tenants []*tenant, wanted map[*tenant]float64) map[*tenant]float64 {
	shares := map[*tenant]float64{}
	for level, sum := 0.01, 0.0; sum < total && level < total; level *= 1.01 {
		sum = 0
		for _, t := range tenants {
			if wanted[t] > 0 {
				entitled := max(level*float64(t.weight), float64(t.guarantee))
				shares[t] = min(entitled, wanted[t])
				sum += shares[t]
			}
		}
	}
	return shares
}

// timeFor returns about how long so many jobs take at fair shares, up to an hour for each 500.
func (w *workload) timeFor(jobs int) time.Duration {
	if w.lasts > 0 {
		return duration(float64(w.lasts))
	}

	shares := w.fairShares()
	perSecond := 0.0
	for _, t := range w.tenants {
		first := t.streams[0]
		perSecond += shares[t] / first.size() / first.takes
	}

	return duration(float64(jobs) / max(perSecond, 500.0/3600))
}

func duration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

// String describes w for somebody who looks into a loss.
func (w *workload) String() string {
	cluster := *w
	cluster.tenants = nil
	lines := []string{nonZeroFields(cluster)}

	shares := w.fairShares()
	for _, t := range w.tenants {
		lines = append(lines, fmt.Sprintf("  fair share %.1f: %s", shares[t], nonZeroFields(*t)))
	}
	return strings.Join(lines, "\n")
}

var zeroField = regexp.MustCompile(`^\w+:(0|false|\[\])?$`)

func nonZeroFields(value any) string {
	text := strings.ReplaceAll(fmt.Sprintf("%+v", value), "}", " }")
	fields := slices.DeleteFunc(strings.Fields(text), zeroField.MatchString)
	return strings.ReplaceAll(strings.Join(fields, " "), " }", "}")
}
