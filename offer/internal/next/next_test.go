package next_test

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/drf"
	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/next"
)

// cluster is an Order whose roles and clients have names. A client is called framework@role.
type cluster struct {
	next.Order
	roles, clients []string // by number
}

func byShare(flat bool) drf.Orderer {
	if flat {
		return drf.New(drf.WithFlat())
	}
	return drf.New()
}

// newCluster returns a cluster of 100 cpus.
func newCluster(r next.Rules) *cluster {
	if r.Orderer == nil {
		r.Orderer = byShare
	}
	c := &cluster{Order: next.New(r, drf.NewPool(&amount.Vec{})), roles: []string{"."}}
	c.SetTotals(cpus(100))
	return c
}

func cpus(n int64) *amount.Vec { return &amount.Vec{N: [8]int64{n * 1000}} }

// role returns the number of a role. A new one becomes known, with those above it.
func (c *cluster) role(name string) int32 {
	n := int32(slices.Index(c.roles, name))
	if n < 0 {
		up := c.role(path.Dir(name))
		n = int32(len(c.roles))
		c.roles = append(c.roles, name)
		c.EnterRole(n, up, name, 1)
	}
	return n
}

// client returns the number of a client. A new one is listed.
func (c *cluster) client(name string) int32 {
	i := int32(slices.Index(c.clients, name))
	if i < 0 {
		framework, role, _ := strings.Cut(name, "@")
		i = int32(len(c.clients))
		c.clients = append(c.clients, name)
		c.Join(i, c.role(role), framework, "")
		c.list(name, true)
	}
	return i
}

func (c *cluster) list(client string, on bool) {
	c.List(c.client(client), on)
	c.Move()
}

// serve gives a client so many cpus more.
func (c *cluster) serve(client string, n int64) {
	i := c.client(client)
	c.Hold(i, cpus(n), cpus(n), 1)
	c.Grant(i, cpus(n), cpus(n))
}

// asked lists whom w says to ask.
func (c *cluster) asked(w *next.Who) (list []string) {
	c.Ask(w, func(i int32) bool {
		list = append(list, c.clients[i])
		return true
	})
	return list
}

func (c *cluster) order() string { return strings.Join(c.asked(&next.Who{}), " ") }

// First comes the role with the lowest share, and in it the framework with the lowest share, both of the whole cluster.
//
// docs/roles.md §5, Q1
func TestRolesComeBeforeFrameworks(t *testing.T) {
	c := newCluster(next.Rules{})
	c.serve("F1@red", 4)
	c.serve("F3@red", 8)
	c.serve("F2@blue", 8)
	c.client("F4@red")
	require.Equal(t, "F2@blue F4@red F1@red F3@red", c.order())
	require.Equal(t, []float64{0.08, 0.12}, []float64{c.Share(c.client("F3@red")), c.ShareOfRole(c.role("red"))})
}

// A role counts with all that is held below it. Its weight divides that, and does not act inside it.
//
// docs/roles.md §2, E4 and E4b
func TestWeightsInATree(t *testing.T) {
	c := newCluster(next.Rules{})
	c.serve("F@eng", 10)
	c.serve("F@eng/ml", 5)
	c.serve("F@ops", 12)
	require.Equal(t, "F@ops F@eng/ml F@eng", c.order())
	c.SetWeight(c.role("eng"), 2)
	require.Equal(t, "F@eng/ml F@eng F@ops", c.order())
}

// Among equal shares comes first who was served longest ago. That is known of a framework that was alone in its role, too.
//
// docs/roles.md §2
func TestLeastRecentlyServedComesFirst(t *testing.T) {
	c := newCluster(next.Rules{})
	c.serve("ann@r", 1)
	c.serve("bob@r", 1)
	require.Equal(t, "ann@r bob@r", c.order())
	c.Release(c.client("ann@r"), cpus(1), cpus(1))
	c.serve("ann@r", 1)
	require.Equal(t, "bob@r ann@r", c.order())

	alone := newCluster(next.Rules{})
	alone.serve("ann@r", 0)
	alone.client("bob@r")
	require.Equal(t, "bob@r ann@r", alone.order())
}

// Where reservations count, one weighs on its role and those above it, in use or not. A role without a client is never next.
//
// docs/allocator.md §8, CountReservations
func TestReservationsCount(t *testing.T) {
	for count, want := range map[bool]string{false: "F@a G@b", true: "G@b F@a"} {
		c := newCluster(next.Rules{CountReservations: count})
		c.client("F@a")
		c.serve("G@b", 10)
		c.Reserve(c.role("a/x"), nil, cpus(20))
		require.Equal(t, want, c.order())
		require.False(t, c.IsIdle(c.role("a/x")))
		c.Reserve(c.role("a/x"), cpus(20), nil)
		require.Equal(t, "F@a G@b", c.order())
		require.True(t, c.IsIdle(c.role("a/x")))
	}
}

// Whoever is left by the sets and roles of a Who is asked in the order of all, be they few or many, until ask returns false.
// That holds by share and by lot; by share also inside another Ask.
func TestAskKeepsTheOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules := next.Rules{Foreign: rapid.Bool().Draw(t, "by lot")}
		if rules.Foreign {
			rules.Orderer = func(flat bool) drf.Orderer {
				if flat {
					return drf.NewRandom(1, drf.WithFlat())
				}
				return drf.NewRandom(1)
			}
		}
		c := newCluster(rules)
		for i := range rapid.IntRange(1, 60).Draw(t, "clients") {
			name := string(rune('A'+i)) + "@" + rapid.SampledFrom([]string{"a", "a/x", "a/y", "b", "c/z"}).Draw(t, "role")
			c.serve(name, rapid.Int64Range(0, 3).Draw(t, "holds"))
			c.list(name, rapid.IntRange(0, 9).Draw(t, "listed") > 0)
		}
		set := rapid.Custom(func(t *rapid.T) (s amount.Set) {
			for _, i := range rapid.SliceOfN(rapid.Int32Range(0, 59), 0, 60).Draw(t, "set") {
				s.Add(i)
			}
			return s
		})
		everybody := next.Who{Cycle: 3, Agent: rapid.Uint64().Draw(t, "agent")}
		w, open := everybody, set.Draw(t, "open")
		w.Except, w.Refusers = set.Draw(t, "not"), set.Draw(t, "nor")
		if rapid.Bool().Draw(t, "only some") {
			w.Fresh = append(amount.Set{}, set.Draw(t, "only")...)
		}
		if rapid.Bool().Draw(t, "roles") {
			w.Open = func(n int32) bool { return open.Has(n) }
		}
		got, all, want := c.asked(&w), c.asked(&everybody), []string(nil)
		for _, name := range all {
			i := c.client(name)
			if !w.Except.Has(i) && !w.Refusers.Has(i) && (w.Fresh == nil || w.Fresh.Has(i)) && (w.Open == nil || open.Has(c.role(name[2:]))) {
				want = append(want, name)
			}
		}
		require.Equal(t, want, got)
		if len(want) > 0 {
			got = nil
			c.Ask(&w, func(i int32) bool {
				got = append(got, c.clients[i])
				require.Equal(t, all, c.asked(&everybody))
				return len(got) < (len(want)+1)/2
			})
			require.Equal(t, want[:(len(want)+1)/2], got)
		}
	})
}

// Whom to ask is settled when Ask begins, though the sets of a Who change while it asks: a refusal may be noted in between.
func TestAskSettlesWhomFirst(t *testing.T) {
	for _, clients := range []string{"ABC", "ABCDEFGHIJKLMNOPQRS", "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijk"} {
		c := newCluster(next.Rules{})
		for _, id := range clients {
			c.client(string(id) + "@r")
		}
		w, asked := next.Who{Except: amount.Set{2}}, 0
		c.Ask(&w, func(i int32) bool {
			require.NotEqual(t, "B@r", c.clients[i])
			w.Except.Drop(1)
			asked++
			return true
		})
		require.Equal(t, len(clients)-1, asked)
	}
}

// Ask tells that no role is open to anybody who is listed.
func TestAskTellsThatAllIsShut(t *testing.T) {
	c := newCluster(next.Rules{})
	r := c.role("r")
	c.client("F@r")
	c.client("G@s")
	ask := func(w next.Who) (shut bool) { return c.Ask(&w, func(int32) bool { return true }) }
	require.True(t, ask(next.Who{Open: func(int32) bool { return false }}))
	require.False(t, ask(next.Who{Open: func(n int32) bool { return n == r }}))
	c.list("F@r", false)
	require.True(t, ask(next.Who{Open: func(n int32) bool { return n == r }}))
}
