package offer_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/private"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/entitle"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/offer/internal/next"
	"github.com/proffer-go/proffer/offer/internal/refusal"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// busy is an allocator whose books have something of everything.
type busy struct {
	*offer.Allocator
	used    record // F and G use it, F has an offer of the rest, and it will not be there from time 9 on
	refused record // F declined it
	f       record // in role a, which has quota; it has constraints, and is asked to leave used
	g       record // in role b; it has a hint, and does not want to be asked to leave used
}

// A record points to one of the allocator's agents or clients.
type record any

func indexOf(r record) int32             { return *private.Field[int32](r, "index") }
func roleIndexOf(client record) int32    { return *private.Field[int32](client, "role.index") }
func freeOf(agent record) *amount.Bundle { return *private.Field[*amount.Bundle](agent, "free") }

func (b busy) order() *next.Order      { return private.Field[next.Order](b.Allocator, "order") }
func (b busy) quota() *entitle.Tree    { return private.Field[entitle.Tree](b.Allocator, "quota") }
func (b busy) refusals() *refusal.Book { return private.Field[refusal.Book](b.Allocator, "refusals") }
func (b busy) keeper() *keep.Keeper    { return *private.Field[*keep.Keeper](b.Allocator, "keeper") }
func (b busy) sizes() *amount.Sizes    { return *private.Field[*amount.Sizes](b.Allocator, "sizes") }
func (b busy) sum(name string) *amount.Vec {
	return private.Field[amount.Vec](b.Allocator, "cluster."+name)
}
func (b busy) openAgents() *amount.Set { return private.Field[amount.Set](b.Allocator, "cluster.open") }

func newBusy(t *testing.T) busy {
	t.Helper()
	parse := resource.MustParse
	rules := offer.DefaultRules(offer.V2)
	rules.Coalesce, rules.KeepWhole = 0, time.Minute
	a, err := offer.New(offer.Config{Rules: rules, AgentOrder: offer.OrderByName})
	require.NoError(t, err)
	ofA, err := quota.Parse("a", "cpus:2", "cpus:20")
	require.NoError(t, err)
	require.NoError(t, a.SetQuota(0, []quota.Config{ofA}, true))
	rack, err := resource.ParseAttributes("rack:1")
	require.NoError(t, err)
	inRack := map[role.Name][]offer.ConstraintGroup{"a": {{Attributes: []offer.Constraint{{Name: "rack", Is: offer.Exists}}}}}
	require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "F", Roles: []role.Name{"a"}, Constraints: inRack}))
	require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "G", Roles: []role.Name{"b"}}))
	require.NoError(t, a.AddFramework(0, offer.FrameworkSpec{ID: "idle", Roles: []role.Name{"a"}, Inactive: true}))
	require.NoError(t, a.SetHint(0, "G", "b", &offer.Hint{Unit: parse("cpus:8").Quantities(), Count: 1}))
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{ID: "refused", Total: parse("cpus:4;mem:400"), Attributes: rack}))
	require.NoError(t, a.AddAgent(0, offer.AgentSpec{
		ID: "used", Total: parse("cpus:8;mem:800;cpus(a):1"), Attributes: rack, Window: offer.Window{Start: 9},
		Used: []offer.Use{
			{Framework: "F", Role: "a", Resources: parse("cpus:1;cpus(a):0.5")},
			{Framework: "G", Role: "b", Resources: parse("cpus:1")},
		},
	}))
	var out offer.Batch
	a.Poll(0, &out)
	require.Len(t, out.Offers, 2)
	require.Len(t, out.Asks, 2)
	require.NoError(t, a.Do(0, offer.Decline{Offers: []offer.OfferID{out.Offers[0].ID}, Filter: offer.DefaultFilter}))
	_, err = a.AnswerInverse(0, out.Asks[1], false, offer.DefaultFilter)
	require.NoError(t, err)
	require.NoError(t, a.ReleaseTask(0, offer.Task{Allocation: offer.Allocation{Framework: "G", Role: "b", Agent: "used"}, Resources: parse("cpus:0.5")}))
	a.NextDeadline()
	require.NoError(t, a.Check())

	at := func(path string) record { return private.Value(a, path).Interface() }
	return busy{Allocator: a, refused: at("agents.list.0"), used: at("agents.list.1"), f: at("clients.list.0"), g: at("clients.list.1")}
}

// Check names what does not agree with the offers, the uses and what agents have.
//
// docs/policies.md §1
func TestCheckNamesWhatIsWrong(t *testing.T) {
	one, none := amount.Vec{N: [8]int64{1}}, amount.Vec{}
	for _, test := range []struct {
		what    string
		named   string
		corrupt func(b busy)
	}{
		{"an offer that its client has elsewhere", "offer 2 is not listed correctly", func(b busy) { private.Set(b.f, "offers.0.place", 1) }},
		{"an offer that its client does not have", "offer 2 is not listed correctly", func(b busy) { private.Value(b.f, "offers").SetZero() }},
		{"an offer too many", "1 offers, 2 counted", func(b busy) { private.Set(b.Allocator, "offers.count", 2) }},
		{"a use that the client does not have", `"used" by framework "G"`, func(b busy) { private.Value(b.g, "uses").SetZero() }},
		{"a use that the agent does not have", `framework "G" uses agent "used"`, func(b busy) { private.Value(b.used, "uses").SetLen(1) }},

		{"more is free", `agent "used" has cpus:4; mem:400 free`, func(b busy) { private.Set(b.used, "free", freeOf(b.refused)) }},
		{"a wrong sum of what is free", `agent "refused": the sums`, func(b busy) {
			wrong := *freeOf(b.refused)
			wrong.All.Add(&one)
			private.Set(b.refused, "free", &wrong)
		}},
		{"not more held than there is", `agent "used" has cpus:0.5 free, over is true`, func(b busy) { private.Set(b.used, "over", true) }},
		{"an agent with something free is not open", `agent "refused" has`, func(b busy) { b.openAgents().Drop(indexOf(b.refused)) }},

		{"totals", "totals", func(b busy) { b.sum("totals").Add(&one) }},
		{"revocable", "revocable", func(b busy) { b.sum("revocable").Add(&one) }},
		{"free and revocable", "freeRevocable", func(b busy) { b.sum("freeRevocable").Add(&one) }},
		{"reservations in use", "taken", func(b busy) { b.sum("taken").Add(&one) }},

		{"what quota takes to be free", "is free", func(b busy) { b.quota().Free.Add(&one) }},
		{"what a role consumes", `role "b" and cpus`, func(b busy) { b.quota().Consume(roleIndexOf(b.g), &one, 1) }},
		{"what is reserved for a role", `role "b" and cpus`, func(b busy) { b.quota().Reserve(roleIndexOf(b.g), &one, 1) }},

		{"what a client holds", `framework "F" in role "a" holds`, func(b busy) { b.order().Hold(indexOf(b.f), &one, &none, 1) }},
		{"what a role holds", `role "a" holds`, func(b busy) { b.order().Hold(indexOf(b.f), &none, &one, 1) }},
		{"how many offers a client has", "in 2 offers", func(b busy) { b.order().Offer(indexOf(b.f), &none, 1) }},
		{"what a client is charged", `order of role "a"`, func(b busy) { b.order().Grant(indexOf(b.f), &one, &none) }},
		{"what a role is charged", "order of roles", func(b busy) { b.order().Grant(indexOf(b.f), &none, &one) }},
		{"a client that is not listed", `framework "F" in role "a": the flag listed`, func(b busy) { private.Set(b.f, "suppressed", true) }},
		{"how many are listed", "2 clients listed", func(b busy) { b.order().Listed++ }},

		{"a refusal that nobody made", "does not refuse them all", func(b busy) {
			b.refusals().NoteAll(indexOf(b.refused), indexOf(b.g), freeOf(b.refused))
		}},

		{"a hint that the keeper was not told", `client 1 in role "b": it is outdated`, func(b busy) { private.Set(b.g, "shapes.0.Count", 0) }},
		{"free room that the keeper was not told", `agent "used": it is outdated`, func(b busy) {
			b.keeper().SetFree(indexOf(b.used), b.sizes().Nothing)
		}},

		{"a window that is not listed", `agent "refused" has the window`, func(b busy) { private.Set(b.refused, "window.Start", 1) }},
		{"an ask without a window", `agent "used" has`, func(b busy) { private.Set(b.used, "window", offer.Window{}) }},
		{"an ask with the id of an offer", `agent "used" has`, func(b busy) { private.Set(b.used, "pairs.0.ask", 2) }},
		{"a filter whose end is not listed", `of agent "used" ends at 1`, func(b busy) { private.Set(b.used, "pairs.0.until", 1) }},
		{"an end of an agent without pairs", `of agent "refused" ends at 0`, func(b busy) { private.Set(b.Allocator, "leaving.ends.slots.0", 1) }},
	} {
		t.Run(test.what, func(t *testing.T) {
			b := newBusy(t)
			test.corrupt(b)
			err := b.Check()
			require.ErrorIs(t, err, offer.ErrInconsistent)
			require.ErrorContains(t, err, test.named)
		})
	}
}
