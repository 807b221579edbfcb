package master_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

func inEurope(c *master.Config) { c.Allocator.Region = "eu" }

// placed registers an agent in a domain.
func (r *rig) placed(name string, d msg.Domain) offer.AgentID {
	r.t.Helper()
	m := registration(name, "cpus:1;mem:32")
	m.Info.Domain = d
	r.up(name)
	r.say(name, m)
	return last[msg.AgentRegistered](r, name).Agent
}

// docs/frameworks.md §1 REGION_AWARE: only frameworks with it are offered agents of another region. Offers have the domain of their
// agent (docs/allocator.md §2). If an agent returns with another domain, that one counts.
func TestAgentsOfOtherRegions(t *testing.T) {
	r := newRig(t, inEurope)
	far := msg.Domain{Region: "us", Zone: "us-1"}
	a, b := r.placed("far", far), r.placed("here", msg.Domain{})
	f := r.scheduler("s", info("web"))
	require.Equal(t, b, r.offer(f).Agent)

	aware := info("db")
	aware.Capabilities.RegionAware = true
	o := r.offer(r.scheduler("s2", aware))
	require.Equal(t, a, o.Agent)
	require.Equal(t, far, o.Domain)

	r.down("far")
	r.up("far")
	back := r.report(a)
	back.Info.Domain = msg.Domain{Region: "eu", Zone: "eu-1"}
	r.down("s2")
	r.say("far", back)
	require.Len(t, r.offers(f), 2)

	next := r.successor(inEurope)
	recovered := next.m.Snapshot().Recovered
	require.Len(t, recovered, 2)
	require.Equal(t, back.Info.Domain, recovered[0].Info.Domain, "the registry has it")
}

// docs/failures.md §5 validate domain: a master without a region refuses agents with one. A zone without a region is refused too.
func TestDomainsOfAgents(t *testing.T) {
	for name, c := range map[string]struct {
		domain msg.Domain
		change []func(*master.Config)
		want   error
	}{
		"the master has no region": {msg.Domain{Region: "eu"}, nil, master.ErrInvalid},
		"no region":                {msg.Domain{Zone: "1"}, []func(*master.Config){inEurope}, master.ErrInvalid},
		"long region":              {msg.Domain{Region: strings.Repeat("r", 64<<10+1)}, []func(*master.Config){inEurope}, master.ErrBound},
		"long zone":                {msg.Domain{Region: "eu", Zone: strings.Repeat("z", 64<<10+1)}, []func(*master.Config){inEurope}, master.ErrBound},
		"region":                   {msg.Domain{Region: "us"}, []func(*master.Config){inEurope}, nil},
		"none":                     {msg.Domain{}, nil, nil},
	} {
		r := newRig(t, c.change...)
		m := registration("a", "cpus:1")
		m.Info.Domain = c.domain
		require.ErrorIs(t, r.tryNew("a", m), c.want, name)
		require.Equal(t, c.want == nil, len(all[msg.AgentRegistered](r, "a")) == 1, name)
	}
}
