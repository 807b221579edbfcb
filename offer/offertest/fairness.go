package offertest

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/proffer-go/proffer/offer"
)

// The properties of CheckFairness. They are from Ghodsi et al., "Dominant Resource Fairness: Fair Allocation of Multiple
// Resource Types", NSDI 2011. DRF has all of them but ResourceMonotonicity.
const (
	SharingIncentive       Property = "sharing incentive"       // each of n users runs as many tasks as on 1/n of the cluster
	EnvyFreeness           Property = "envy-freeness"           // no user could run more tasks on the resources of another
	StrategyProofness      Property = "strategy-proofness"      // no user runs more tasks by lying about their size
	ParetoEfficiency       Property = "Pareto efficiency"       // no further task fits into the free resources
	BottleneckFairness     Property = "bottleneck fairness"     // if all users need one resource most, they share it equally
	PopulationMonotonicity Property = "population monotonicity" // no user loses when another one leaves
	ResourceMonotonicity   Property = "resource monotonicity"   // no user loses when the cluster grows
)

// CheckFairness tests a configuration against the properties of the DRF paper that are not listed in except. It reports each
// broken property once, with the smallest case that it found.
//
// A case is one agent with cpus and mem, and two or three users. Each user has a role of its own and endless equal tasks that
// need both resources. On a real allocator from newConfig, the users start one task on each offer until none fits. The cases
// come from a search with a fixed seed, so the result is the same each time.
//
// The paper divides tasks freely, but here they are whole. So each check allows for one task of every user: a user must lack
// more tasks than it could run on those resources, or on its equal part of them for SharingIncentive and BottleneckFairness.
// ParetoEfficiency needs no allowance.
func CheckFairness(t TB, newConfig func() offer.Config, except ...Property) {
	t.Helper()
	verdicts, err := judgeFairness("", newConfig, except)
	if err != nil {
		t.Errorf("%v", err)
	}
	for _, v := range verdicts {
		if !v.Holds {
			t.Errorf("%s: %s", v.Property, v.Case)
		}
	}
}

// Verdict says whether a policy has a property of CheckFairness.
type Verdict struct {
	Policy   string
	Property Property
	Holds    bool   // no case broke it
	Case     string // otherwise the smallest case that was found, for people
}

// Verdicts is a list of verdicts. Append the lists of several policies to compare them.
type Verdicts []Verdict

// Fairness returns the verdicts of CheckFairness, under the name policy. It fails if the configuration gives no allocator.
func Fairness(policy string, newConfig func() offer.Config) (Verdicts, error) {
	return judgeFairness(policy, newConfig, nil)
}

// String returns a table with a row for each property and a column for each policy.
func (list Verdicts) String() string {
	var policies []string
	var properties []Property
	for _, v := range list {
		if !slices.Contains(policies, v.Policy) {
			policies = append(policies, v.Policy)
		}
		if !slices.Contains(properties, v.Property) {
			properties = append(properties, v.Property)
		}
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, strings.Join(append([]string{"property"}, policies...), "\t"))
	for _, property := range properties {
		row := append([]string{string(property)}, slices.Repeat([]string{"-"}, len(policies))...)
		for _, v := range list {
			if v.Property == property {
				row[1+slices.Index(policies, v.Policy)] = map[bool]string{true: "yes", false: "no"}[v.Holds]
			}
		}
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush() // a Builder never fails
	return b.String()
}

// fairnessChecks has the checks. Each returns how a case breaks its property, or "".
var fairnessChecks = []struct {
	property Property
	check    func(*search, market) string
}{
	{SharingIncentive, (*search).sharingIncentive},
	{EnvyFreeness, (*search).envyFreeness},
	{StrategyProofness, (*search).strategyProofness},
	{ParetoEfficiency, (*search).paretoEfficiency},
	{BottleneckFairness, (*search).bottleneckFairness},
	{PopulationMonotonicity, (*search).populationMonotonicity},
	{ResourceMonotonicity, (*search).resourceMonotonicity},
}

func judgeFairness(policy string, newConfig func() offer.Config, except []Property) (list Verdicts, err error) {
	s := &search{newConfig: newConfig, known: make(map[market]taskCounts)}
	markets := randomMarkets(1, searchedMarkets)
	for _, c := range fairnessChecks {
		if slices.Contains(except, c.property) {
			continue
		}
		text := s.smallest(markets, func(m market) string { return c.check(s, m) })
		if s.err != nil {
			return nil, fmt.Errorf("offertest: check of %s: %w", c.property, s.err)
		}
		list = append(list, Verdict{Policy: policy, Property: c.property, Holds: text == "", Case: text})
	}
	return list, nil
}

func (s *search) sharingIncentive(m market) string {
	got := s.tasks(m)
	for i := range m.users {
		if got[i] < m.surely(i) {
			return m.tell(got, "%s should run %s: that is what fits into 1/%d of the cluster", userNames[i], countTasks(m.equalPart(i)), m.users)
		}
	}
	return ""
}

func (s *search) envyFreeness(m market) string {
	got := s.tasks(m)
	for i := range m.users {
		for j := range m.users {
			if could := m.task[i].fitsInto(m.task[j].times(got[j])); could > got[i]+m.allowance(i) {
				return m.tell(got, "%s should run at least %s: that is what fits into the resources of %s", userNames[i], countTasks(could), userNames[j])
			}
		}
	}
	return ""
}

func (s *search) strategyProofness(m market) string {
	got := s.tasks(m)
	for _, claim := range m.lies() { // the users are random, so only the first one has to lie
		lying := m
		lying.task[0] = claim
		if gains := m.task[0].fitsInto(claim.times(s.tasks(lying)[0])); gains > got[0]+max(m.allowance(0), m.task[0].needs(lying.oneOfEach())) {
			return m.tell(got, "%s should run at least %s: it gets room for as many if it claims that a task needs %s", userNames[0], countTasks(gains), claim)
		}
	}
	return ""
}

func (s *search) paretoEfficiency(m market) string {
	got, free := s.tasks(m), m.total
	for i := range m.users {
		free = free.plus(m.task[i].times(-got[i]))
	}
	for i := range m.users {
		if more := m.task[i].fitsInto(free); more > 0 {
			return m.tell(got, "%s should run %s: %s are free", userNames[i], countTasks(got[i]+more), free)
		}
	}
	return ""
}

func (s *search) bottleneckFairness(m market) string {
	for r, name := range []string{"cpus", "memory"} {
		if slices.ContainsFunc(m.task[:m.users], func(t size) bool { return t[r]*m.total[1-r] < t[1-r]*m.total[r] }) {
			continue
		}
		got := s.tasks(m)
		for i := range m.users {
			if got[i] < m.surely(i) {
				return m.tell(got, "%s should run %s: all users need %s most, so each should get 1/%d of that resource",
					userNames[i], countTasks(m.equalPart(i)), name, m.users)
			}
		}
	}
	return ""
}

func (s *search) populationMonotonicity(m market) string {
	fewer := m.without(m.users - 1)
	return s.nobodyLoses(m, fewer, "after "+userNames[m.users-1]+" has left")
}

func (s *search) resourceMonotonicity(m market) string {
	for r := range m.total {
		larger := m
		larger.total[r] *= 4
		if text := s.nobodyLoses(m, larger, "on a larger cluster of "+larger.total.String()); text != "" {
			return text
		}
	}
	return ""
}

// nobodyLoses checks that no user of the case later runs fewer tasks than in m.
func (s *search) nobodyLoses(m, later market, when string) string {
	got, then := s.tasks(m), s.tasks(later)
	for i := range later.users {
		if then[i] < got[i]-m.allowance(i) {
			return m.tell(got, "%s should still run %s %s, but it runs %d", userNames[i], countTasks(got[i]), when, then[i])
		}
	}
	return ""
}
