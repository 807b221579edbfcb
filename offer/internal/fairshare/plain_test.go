package fairshare

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/internal/amount"
)

// Fill places each task where a filling without blocks, heaps and shortcuts does.
func TestFillAgreesWithThePlainWay(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 600, 10)) {
		fast, plain := newSample(seed, false), newSample(seed, true)
		fast.Fill(fast.clients)
		plain.fillPlainly()

		for i, want := range plain.wishes {
			got := fast.wishes[i]
			require.Equal(t, want.Got, got.Got, "seed %d, wish %d", seed, i)
			require.Equal(t, slices.Index(plain.roles, want.Limit), slices.Index(fast.roles, got.Limit), "seed %d, wish %d", seed, i)
		}
		for i := range plain.Agents {
			require.True(t, plain.Agents[i].free.Equal(&fast.Agents[i].free), "seed %d, agent %d", seed, i)
		}
	}
}

// sample is a random cluster with reservations, quota, services, racks, fixed ports and gangs.
type sample struct {
	*Cluster
	pick    func(n int) int
	gpus    int // the number of that name
	racks   [4]amount.Set
	roles   []*Node // each owns the earmarks of its index
	clients []*Node
	wishes  []*Wish
}

func newSample(seed uint64, plain bool) *sample {
	random := rand.New(rand.NewPCG(seed, 1))
	s := &sample{pick: random.IntN}
	s.gpus = []int{2, 2, 9}[s.pick(3)]

	agents := []int{3, blockSize, blockSize + 1, 200}[s.pick(4)]
	if s.pick(4) == 0 {
		s.Cluster = New(sawtoothShare, agents)
	} else {
		total := []float64{1, float64(16 * agents)}[s.pick(2)] // the second is near the real one, so that floors last for many jobs
		s.Cluster = New(func(v *amount.Vec) float64 { return dominantShare(v) / total }, agents)
		s.Monotonic = !plain
		s.Special.Add(int32(s.gpus))
	}

	s.roles = []*Node{s.Root}
	for range 5 {
		if role := s.addRole(agents); plain {
			role.quota = role // as if each role had quota
			role.hasGuarantee = true
		}
	}

	for _, index := range random.Perm(agents + 5) {
		s.racks[s.pick(len(s.racks))].Add(int32(index))
		if len(s.Agents) < agents {
			s.addAgent(int32(index))
		}
	}

	for range 1 + s.pick(25) {
		s.addClient()
	}
	return s
}

// dominantShare is not divided by a total, so one GPU uses up the part of any parent.
func dominantShare(v *amount.Vec) float64 {
	return float64(max(4*v.Get(0), v.Get(1), 16*v.Get(2), 16*v.Get(9)))
}

// sawtoothShare often falls back to 0, as a user's own function may.
func sawtoothShare(v *amount.Vec) float64 { return float64(v.Get(0) % 3) }

func (s *sample) amounts(cpus int) *amount.Vec {
	var v amount.Vec
	v.Set(0, int64(1+s.pick(cpus)))
	v.Set(1, int64(s.pick(4*cpus)))
	v.Set(s.gpus, int64(s.pick(2)*s.pick(cpus)))
	return &v
}

func (s *sample) addRole(agents int) *Node {
	var guarantee amount.Vec
	if s.pick(4) == 0 {
		guarantee = *s.amounts(agents)
	}

	var limit *amount.Vec
	if s.pick(4) == 0 {
		limit = s.amounts(4 * agents)
	}

	role := s.roles[s.pick(len(s.roles))].AddRole(float64(1+s.pick(3)), guarantee, limit)
	role.Up.HasSubRoles = true
	s.roles = append(s.roles, role)
	return role
}

func (s *sample) addAgent(index int32) {
	s.Add(index, s.amounts(12))
	for s.pick(4) == 0 {
		owner := s.pick(len(s.roles))
		s.AddEarmark(int32(owner), s.amounts(8), s.roles[owner])
	}
}

func (s *sample) addClient() {
	client := s.roles[s.pick(len(s.roles))].AddMember()
	client.Past = float64(s.pick(2))
	client.FirstBelow = float64(s.pick(2) * s.pick(100))
	s.clients = append(s.clients, client)

	for n := client.Up; n != s.Root; n = n.Up {
		client.Kinds.Add(int32(slices.Index(s.roles, n)))
	}
	if s.pick(4) == 0 {
		for range []int{1, len(s.Agents)}[s.pick(2)] {
			s.Agents[s.pick(len(s.Agents))].Pin(client, s.amounts(4))
		}
	}

	for range s.pick(4) {
		client.Wishes = append(client.Wishes, s.newWish())
	}
	s.wishes = append(s.wishes, client.Wishes...)
}

func (s *sample) newWish() *Wish {
	w := &Wish{Unit: *s.amounts(4), Tasks: []int{5, 1000}[s.pick(2)], Members: 1}

	switch s.pick(8) {
	case 0, 1:
		w.Only = s.racks[s.pick(len(s.racks))]
		w.Allows = w.Only.Has
	case 2: // as with maintenance
		w.Allows = func(g int32) bool { return g%3 > 0 }
	case 3:
		w.Tokens = []string{"80"}
	case 4:
		w.Members = 2 + s.pick(10)
		w.Apart = s.pick(2) == 0
	}
	return w
}

func (s *sample) fillPlainly() {
	s.enlist(s.clients)
	aside := s.setAside(s.clients)

	for len(s.Root.wanting) > 0 {
		client := s.Root
		for len(client.wanting) > 0 {
			putBestFirst(client.wanting)
			client = client.wanting[0]
		}
		if !s.Root.wanting[0].rank.guaranteed {
			s.putBack(&aside, s.clients)
		}

		if w := client.Wishes[0]; !s.placePlainly(client, w) {
			if w.Tasks-w.Got >= w.Members && s.putBack(&aside, s.clients) {
				continue
			}
			client.Wishes = client.Wishes[1:]
		}
		s.rerankPlainly(client)
	}
}

func (s *sample) rerankPlainly(client *Node) {
	for n := client; n.Up != nil; n = n.Up {
		if len(n.wanting)+len(n.Wishes) == 0 {
			n.Up.wanting = n.Up.wanting[1:]
			putBestFirst(n.Up.wanting)
			s.noteDone(n)
			s.renewFirstPlainly(n.Up)
			continue
		}

		putBestFirst(n.wanting)
		for _, child := range n.wanting {
			child.share = s.share(&n.held) // so that shareOf is right, whichever it returns
		}
		s.rerank(n)
		s.renewFirstPlainly(n.Up)
	}
}

func (s *sample) renewFirstPlainly(n *Node) {
	for putBestFirst(n.wanting); n.hasOutdatedFirst(); putBestFirst(n.wanting) {
		s.rerank(n.wanting[0])
	}
}

func putBestFirst(nodes []*Node) {
	for i, n := range nodes {
		if n.rank.before(&nodes[0].rank) == 1 {
			nodes[0], nodes[i] = n, nodes[0]
		}
	}
}

func (s *sample) placePlainly(client *Node, w *Wish) bool {
	w.Limit = nil
	if w.Tasks-w.Got < w.Members {
		return false
	}

	x := &search{client: client, wish: w, most: w.Members}
	if w.Members == 1 {
		x.most = min(max(w.Got/growth, 1), w.Tasks-w.Got)
	}
	s.findPlainly(x)
	if x.found < w.Members {
		return false
	}

	for _, p := range x.parts {
		p.agent.give(client, new(amount.Scaled(&w.Unit, p.tasks)))
		p.agent.tokens = append(p.agent.tokens, w.Tokens...)
	}
	w.Got += x.found
	return true
}

// findPlainly tries one agent after another.
func (s *sample) findPlainly(x *search) {
	w := x.wish
	for at := w.firstEarmarked; at < len(s.Agents) && x.found < x.most; at++ {
		g := &s.Agents[at]
		earmarked := g.earmarked(x.client)
		if useful := amount.Lowest(&earmarked, &w.Unit); !useful.IsZero() {
			x.try(g, max(amount.Fits(&earmarked, &useful), 1))
		}
		if x.found == 0 {
			w.firstEarmarked = at + 1
		}
	}

	for at := 0; at < len(s.Agents) && x.found < x.most; at++ {
		g := &s.Agents[at]
		hasPart := slices.ContainsFunc(x.parts, func(p part) bool { return p.agent == g })
		if !hasPart && !x.try(g, x.most) {
			return
		}
	}
}
