package replicas

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

const (
	hostname    = "hostname" // the key of Config.MaxPer that is no attribute
	agentMemory = 30 * time.Minute
)

// place says where a task or a volume is. An agent gets a new id after maintenance, and several agents may share a host.
type place struct {
	Agent      offer.AgentID     `json:"agent"`
	Host       string            `json:"host"`
	AgentIP    string            `json:"agent_ip,omitempty"`
	AgentPort  int               `json:"agent_port,omitempty"`
	Attributes map[string]string `json:"attributes,omitempty"` // those of Config.MaxPer
}

func placeOf(o msg.Offer, limits map[string]int) place {
	p := place{Agent: o.Agent, Host: o.Hostname, AgentIP: o.IP, AgentPort: o.Port, Attributes: map[string]string{}}
	for name := range limits { // any order: it fills a map
		if attribute, has := o.Attributes.First(name); has {
			p.Attributes[name] = strings.TrimPrefix(attribute.String(), name+"=") // not Raw: 1 and 01 are one rack for the master
		}
	}
	return p
}

// isAt reports whether p is the same agent as other, perhaps under a new id. Of an adopted volume, only the host may be known.
func (p place) isAt(other place) bool {
	sameAddress := p.Host == other.Host && p.AgentIP == other.AgentIP && p.AgentPort == other.AgentPort
	return p.Agent == other.Agent || sameAddress || other.Agent == "" && p.Host == other.Host
}

// domain is a failure domain, such as one rack.
type domain struct{ name, value string }

func (p place) domain(name string) (_ domain, known bool) {
	if name == hostname {
		return domain{name, p.Host}, true
	}

	value, known := p.Attributes[name]
	return domain{name, value}, known
}

// occupancy counts the replicas in each domain.
type occupancy struct {
	limits  map[string]int
	places  []place
	hosts   map[string]int
	counts  map[domain]int
	overdue map[domain][]msg.TaskID // these do not count
}

// occupancy counts all volumes, and all tasks that may run, also successors and those that are stopping.
func (s *Scheduler) occupancy(except ...*replica) *occupancy {
	o := &occupancy{limits: s.cfg.MaxPer, hosts: map[string]int{}, counts: map[domain]int{}, overdue: map[domain][]msg.TaskID{}}
	o.places = make([]place, 0, len(s.record.Replicas))
	for _, r := range s.record.Replicas {
		switch {
		case slices.Contains(except, r):
		case r.Volume != nil:
			o.add(r.Volume.place)
		case r.Task != nil && r.Successor == nil && s.isOverdue(r.Task):
			for _, d := range o.domainsOf(r.Task.place) {
				o.overdue[d] = append(o.overdue[d], r.Task.ID)
			}
		default:
			for _, t := range r.tasks() {
				o.add(t.place)
			}
		}
	}
	return o
}

func (o *occupancy) domainsOf(p place) (list []domain) {
	for name := range o.limits { // any order: callers treat all alike
		if d, known := p.domain(name); known {
			list = append(list, d)
		}
	}
	return list
}

// add counts a replica. It returns the overdue tasks whose return would now exceed a limit.
func (o *occupancy) add(p place) (displaced []msg.TaskID) {
	o.places = append(o.places, p)
	o.hosts[p.Host]++

	for _, d := range o.domainsOf(p) {
		o.counts[d]++
		if free := max(o.limits[d.name]-o.counts[d], 0); free < len(o.overdue[d]) {
			displaced = append(displaced, o.overdue[d][free:]...)
		}
	}
	return displaced
}

func (o *occupancy) onHost(host string) int { return o.hosts[host] }

func (o *occupancy) isFull(d domain) bool { return o.counts[d] >= o.limits[d.name] }

func (o *occupancy) isFullAt(p place) bool { return slices.ContainsFunc(o.domainsOf(p), o.isFull) }

// fullDomains returns the largest ones first.
func (o *occupancy) fullDomains() []domain {
	full := slices.DeleteFunc(slices.Collect(maps.Keys(o.counts)), func(d domain) bool { return !o.isFull(d) })
	slices.SortFunc(full, func(a, b domain) int {
		return cmp.Or(cmp.Compare(o.counts[b], o.counts[a]), cmp.Compare(a.name, b.name), cmp.Compare(a.value, b.value))
	})
	return full
}

// suits reports whether a new replica may go to the agent of a.
func (s *Scheduler) suits(a *answer, taken *occupancy) bool {
	hasAttributes := len(taken.domainsOf(a.place)) == len(taken.limits)
	isAllowed := hasAttributes && s.agents[a.Agent].isEligible
	return isAllowed && !taken.isFullAt(a.place) && !s.isImminent(a.latest().Window)
}

// agent is what the scheduler has lately learned about an agent.
type agent struct {
	place
	seen        offer.Time
	lastFailure offer.Time // of a task
	isEligible  bool       // the framework's constraints and capabilities allow it

	// looksFree says that the role has idle reservations there which a new replica may not take. The master counts them as free, so it
	// would keep no room elsewhere unless the hint avoids this agent.
	looksFree bool

	window     offer.Window
	firstAsked offer.Time // to leave before the window
	lastAsked  offer.Time
}

func (s *Scheduler) agentOf(id offer.AgentID) *agent {
	if s.agents[id] == nil {
		s.agents[id] = &agent{}
	}

	s.agents[id].seen = s.clock.now
	return s.agents[id]
}

func (s *Scheduler) noteAgents(answers []*answer) {
	maps.DeleteFunc(s.agents, func(_ offer.AgentID, g *agent) bool { return s.clock.now.Sub(g.seen) > agentMemory })

	for _, a := range answers {
		g := s.agentOf(a.Agent)
		g.place = a.place
		g.window = a.latest().Window
	}
}

func (s *Scheduler) noteIdleReservations(answers []*answer) {
	for _, a := range answers {
		unusable := a.left.Reserved().SubSaturating(s.record.Size.usable(a.left))
		s.agents[a.Agent].looksFree = !unusable.Equal(unusable.PersistentVolumes())
	}
}
