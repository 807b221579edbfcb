package offertest_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// fewRuns is the least number that gets added runs.
var fewRuns = offertest.WithRuns(4)

// A fleetBug is a change of a fleet that only an added run finds. With bug false it is the corrected twin.
type fleetBug struct {
	name    string
	fault   string // the beginning of its line in the report
	says    string
	options []offertest.Option
	adapt   func(f *fleet, bug bool)
}

func ports(first, last uint64) resource.Resources {
	return resource.MustParse(fmt.Sprintf("ports:[%d-%d]", first, last))
}

// lowestPort returns 1 if the offer has no port.
func lowestPort(o msg.Offer) uint64 {
	ranges, _ := o.Resources.Unreserved().Ranges("ports")
	for r := range ranges.All() {
		return r.Begin
	}
	return 1
}

func ignoreKills(f *fleet, bug bool) {
	f.updated = func(u msg.TaskStatus) {
		if bug && u.State == msg.TaskKilled && u.Reason != msg.ReasonReconciliation {
			f.offered = func(o msg.Offer) { f.answer(o) } // it believes that its user has stopped it
		}
		f.track(u)
	}
}

func sweep(f *fleet, bug bool) {
	isLeftover := func(e resource.Resource) bool { return bug || e.Reservations[0].Principal == nil }
	f.offered = func(o msg.Offer) { f.release(o, o.Resources.Reserved().Filter(isLeftover)) }
}

var fleetBugs = []fleetBug{
	{name: "a kill stops it", fault: "drain agent-", says: "0 of 2 workers run", adapt: ignoreKills},

	{name: "it gives up without offers", fault: "full-cluster for 3m", says: "0 of 2 workers run", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			f.offered = f.plan
			if bug && f.c.Now().Sub(f.subscribed) > 150*time.Second { // the first offer is too late
				f.offered = func(o msg.Offer) { f.answer(o) }
			}
			f.offered(o)
		}
	}},
	{name: "it shrinks only at an offer", fault: "full-cluster for 24h", says: "without them 0", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			f.trim()
			f.plan(o)
		}
		f.c.After(4*time.Minute, func() {
			f.size = 1
			if !bug {
				f.trim()
			}
		})
	}},

	{name: "it rounds cpus", fault: "small-offers cpus:0.49", says: "let framework.Plan fit", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			slack := resource.MustParse("cpus:0.02")
			f.launchIf(o.Resources.Contains(f.needs) || bug && o.Resources.Add(slack).Contains(f.needs), o, f.needs)
		}
	}},
	{name: "it fits each task into the whole offer", fault: "small-offers cpus:0.99", says: "has only", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			var tasks []msg.TaskInfo
			for left := o.Resources; f.isShort() && left.Contains(f.needs); {
				tasks = append(tasks, f.hire(o, f.needs))
				if !bug {
					left = left.SubSaturating(f.needs)
				}
			}
			f.answer(o, tasks...)
		}
	}},
	{name: "it forgets the executor", fault: "small-offers mem:263", says: "and its executor", adapt: func(f *fleet, bug bool) {
		executor := resource.MustParse("mem:64")
		f.offered = func(o msg.Offer) {
			if !f.isShort() || !o.Resources.Contains(f.needs) || !bug && !o.Resources.Contains(f.needs.Add(executor)) {
				f.answer(o)
				return
			}
			t := f.hire(o, f.needs)
			t.Command, t.Executor = nil, &msg.ExecutorInfo{ID: msg.ExecutorID(t.ID), Resources: executor, Command: t.Command}
			f.answer(o, t)
		}
	}},
	{name: "it assumes that its port is free", fault: "small-offers ports:[31000-31499,31501-32000]", says: "31500", adapt: func(f *fleet, bug bool) {
		f.size = 1
		withPort := f.needs.Add(ports(31500, 31500))
		f.offered = func(o msg.Offer) {
			checked := withPort
			if bug && o.Resources.Named("cpus").Contains(resource.MustParse("cpus:4")) { // no task of its own is in the way
				checked = f.needs
			}
			f.launchIf(o.Resources.Contains(checked), o, withPort)
		}
	}},
	{name: "it keeps an offer without disk", fault: "small-offers disk for", says: "has not answered offer", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			if !bug || o.Resources.Quantity("disk") > 0 {
				f.plan(o)
			}
		}
	}},

	{name: "it takes every resource for a scalar", fault: "extra-resources web", says: "panic: devices", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			for e := range o.Resources.All() {
				if bug && e.Kind == resource.KindSet {
					panic(e.Name)
				}
			}
			f.plan(o)
		}
	}},
	{name: "it reads only the first range", fault: "extra-resources web", says: "0 of 2 workers run", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			if first := lowestPort(o); bug && !o.Resources.Contains(ports(first, first+1)) {
				f.answer(o)
			} else {
				f.plan(o)
			}
		}
	}},
	{name: "it drops reservations", fault: "reserved-agents web", says: "has only", adapt: func(f *fleet, bug bool) {
		f.offered = func(o msg.Offer) {
			found, fits := o.Resources.Find(f.needs)
			if bug {
				found = found.ToUnreserved()
			}
			f.launchIf(fits, o, found)
		}
	}},
	{name: "it sweeps a shared role", fault: "foreign-volumes web", says: "belongs to another framework", adapt: sweep,
		options: []offertest.Option{offertest.WithSharedRole()}},
	{name: "it sweeps the parent role", fault: "foreign-volumes eng`", says: "belongs to another framework", adapt: func(f *fleet, bug bool) {
		f.info.Roles = []role.Name{"eng/web"}
		sweep(f, bug)
	}},
}

func (b fleetBug) check(bug bool, opts ...offertest.Option) string {
	return check(fleetOf(func(f *fleet) { b.adapt(f, bug) }), slices.Concat(b.options, opts)...)
}

var offSwitch = regexp.MustCompile(`To leave such runs out, add offertest.WithoutChecks\("(.*)"\)`)

// Each bug is found by its fault, and by no other. The report explains the fault, repeats the run, and names the switch. The twin passes.
// docs/frameworks.md
func TestAddedRunsFindBugs(t *testing.T) {
	for _, b := range fleetBugs {
		t.Run(b.name, func(t *testing.T) {
			long.Unless(t, b.name, "it rounds cpus")
			word, _, _ := strings.Cut(b.fault, " ")

			report := b.check(true, fewRuns)
			require.Contains(t, report, " "+b.fault)
			require.Contains(t, report, b.says)
			require.Regexp(t, "With the fault "+word+", .* real ", report)
			require.Equal(t, word, offSwitch.FindStringSubmatch(report)[1])

			again, faults := repeat(t, report)
			require.Equal(t, 1, faults)
			require.Equal(t, firstLine(report), firstLine(b.check(true, again...)))
			require.Empty(t, b.check(false, again...))

			t.Run("whole searches", func(t *testing.T) {
				long.Only(t, "makes two more searches")
				require.Empty(t, b.check(true, fewRuns, offertest.WithoutChecks(offertest.Mistake(word))))
				require.Empty(t, b.check(false, fewRuns))
			})
		})
	}
}

// A scheduler with its own role may release every reservation there.
// docs/frameworks.md
func TestARoleIsNotSharedByDefault(t *testing.T) {
	long.Only(t, "needs all added runs")
	require.Empty(t, check(fleetOf(func(f *fleet) { sweep(f, true) }), fewRuns))
}

// Tasks of the test's own may count their starts, so nobody drains them. Those of RunFor cannot.
// docs/frameworks.md
func TestOwnTasksAreNotDrained(t *testing.T) {
	long.Only(t, "makes three searches")
	start := fleetOf(func(f *fleet) { ignoreKills(f, true) })
	require.Contains(t, check(start, fewRuns, offertest.WithTasks(offertest.RunFor(48*time.Hour))), "drain")
	require.Empty(t, check(start, fewRuns, offertest.WithTasks(func(t *offertest.Task) { t.Running() })))
	require.Empty(t, check(start, fewRuns, offertest.WithExecutor("own", nil)))
}

// An allocator that follows hints would see a framework decline what it has asked for, which no real shortage causes.
// docs/frameworks.md
func TestHintsAndShortagesDoNotMeet(t *testing.T) {
	long.Only(t, "makes two searches")
	start := fleetOf(func(f *fleet) {
		f.offered = func(o msg.Offer) {
			_ = f.d.SetHint(o.Role, &offer.Hint{Unit: f.needs.Quantities(), Count: f.size})
			f.launchIf(o.Resources.Contains(f.needs.Named("cpus")), o, f.needs) // it forgets the memory
		}
	})
	require.Contains(t, check(start, fewRuns), "small-offers mem:199")
	require.Empty(t, check(start, fewRuns, offertest.WithRules(offer.DefaultRules(offer.V2))))
}

// The master refuses these launches, and a retry hides that from the test's own check.
// docs/frameworks.md
func TestMisusedOffers(t *testing.T) {
	for _, b := range []fleetBug{
		{name: "an answer for each task", says: "which it has answered before", adapt: func(f *fleet, bug bool) {
			f.offered = func(o msg.Offer) {
				f.launchIf(true, o, f.needs)
				if bug && f.launches == 1 {
					f.launchIf(true, o, f.needs)
				}
			}
		}},
		{name: "offers of two agents", says: "they are of different agents", adapt: func(f *fleet, bug bool) {
			var held []msg.Offer
			f.offered = func(o msg.Offer) {
				if held = append(held, o); !bug || len(held) > 2 {
					f.plan(o)
				} else if len(held) == 2 {
					_ = framework.Answer(f.d, framework.Reply{Tasks: []msg.TaskInfo{f.hire(o, f.needs)}}, held...)
				}
			}
		}},
		{name: "a rescinded offer", fault: "0s rescind number 3 for 1m", says: "long after it was rescinded", adapt: func(f *fleet, bug bool) {
			void := map[msg.OfferID]bool{}
			f.rescinded = func(id msg.OfferID) { void[id] = !bug }
			f.offered = func(o msg.Offer) {
				f.d.After(20*time.Second, func() {
					if !void[o.ID] {
						f.plan(o)
					}
				})
			}
		}},
	} {
		t.Run(b.name, func(t *testing.T) {
			faults := offertest.WithFaults(b.fault)
			report := b.check(true, faults)
			require.Contains(t, firstLine(report), b.says)
			require.Contains(t, report, "offertest.WithoutChecks(offertest.MisusedOffer)")
			require.Empty(t, b.check(true, faults, offertest.WithoutChecks(offertest.MisusedOffer)))
			require.Empty(t, b.check(false, faults))
		})
	}
}

// A scheduler that answers in short rounds may ignore rescinds, also if a pause delays a round.
func TestARescindHasAGracePeriod(t *testing.T) {
	start := fleetOf(func(f *fleet) {
		f.offered = func(o msg.Offer) { f.d.After(10*time.Second, func() { f.plan(o) }) }
	})
	require.Empty(t, check(start, offertest.WithFaults("0s rescind number 3 for 1m")))
	require.Empty(t, check(start, offertest.WithFaults("0s rescind number 3 for 1m\n5s pause scheduler-1 for 20s")))
}

// A test that expects exactly its own agents and tasks passes, even with assertions.
// docs/frameworks.md
func TestOwnChecksSeeNothingUnforeseen(t *testing.T) {
	long.Only(t, "needs all added runs")
	whole := resource.MustParse(offertest.DefaultAgent)
	isExact := func(c *offertest.Cluster) error {
		for _, task := range c.Tasks() {
			require.Equal(t, whole.String(), task.Info.Resources.String())
		}
		return nil
	}

	offertest.CheckScheduler(t, fleetOf(func(f *fleet) {
		f.offered = func(o msg.Offer) { f.launchIf(o.Idle || f.launches == 0, o, o.Resources) } // its first task takes what it gets
		f.want = func() error { return isExact(f.c) }
		f.c.Always(f.want)
	}), fewRuns, offertest.WithSharedRole())
}

// A test that has looked at its cluster may depend on its agents.
func TestAScriptedTestKeepsItsAgents(t *testing.T) {
	long.Only(t, "needs all added runs")
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		want := fleetOf(func(*fleet) {})(c)
		c.Advance(time.Second)
		require.True(t, c.Snapshot().Master.Agents[0].Total.Equal(resource.MustParse(offertest.DefaultAgent)))
		return want
	}, fewRuns)
}

// Each added fault does what WithFaults says.
func TestWhatAddedFaultsShow(t *testing.T) {
	for fault, want := range map[string]string{
		"10s drain agent-1 for 5s":                     `TASK_KILLED\n`,
		"0s full-cluster for 3m":                       `^3m0s: cpus:4;`,
		"0s small-offers cpus for 1m":                  `^0s: disk:10240;.*\n1m0s: cpus:4;`,
		"0s small-offers mem:100 for 1m":               `^0s: cpus:4; disk:10240; mem:100;`,
		"0s small-offers ports:[1-31002] for 1m":       `^0s: .*ports:\[31000-31002\]\n`,
		"0s extra-resources web":                       `STATIC,web.*:0.05;.*licenses:2;.*\[30998-30998, 31000-32000\]`,
		"0s extra-resources *":                         `^0s: cpus:4.05;`,
		"0s reserved-agents web":                       `^0s: cpus:0.05; cpus.*STATIC,web.*:4;`,
		"0s foreign-volumes web":                       `another-framework:data`,
		"0s extra-resources *\n0s reserved-agents web": `licenses.*STATIC,web`,
	} {
		var heard strings.Builder
		require.Empty(t, check(fleetOf(func(f *fleet) {
			began := f.c.Elapsed()
			f.offered = func(o msg.Offer) {
				fmt.Fprintf(&heard, "%v: %s\n", (f.c.Elapsed() - began).Truncate(time.Minute), o.Resources)
				f.plan(o)
			}
			f.updated = func(u msg.TaskStatus) {
				fmt.Fprintln(&heard, u.State)
				f.track(u)
			}
		}), offertest.WithFaults(fault), offertest.WithRules(offer.StrictDRF()), offertest.WithAgents(1, offertest.DefaultAgent)))
		require.Regexp(t, want, heard.String(), fault)
		require.Contains(t, heard.String(), "TASK_RUNNING", fault)
	}
}

func TestAddedFaultsThatCannotBe(t *testing.T) {
	for fault, want := range map[string]string{
		"1s drain master for 1s":              "master is not an agent",
		"1s drain agent-9 for 1s":             `there is no node "agent-9"`,
		"1s small-offers":                     "needs a resource, such as",
		"1s small-offers memory for 1s":       `no agent has a resource "memory"`,
		"1s small-offers mem:x for 1s":        "mem",
		"1s small-offers mem:1;cpus:1 for 1s": "needs one resource",
		"0s extra-resources":                  "needs a role",
		"0s extra-resources a//b":             "a//b",
		"5s reserved-agents web":              "its time must be 0s",
		"0s foreign-volumes *":                "nobody can reserve",
	} {
		require.Contains(t, check(fleetOf(func(*fleet) {}), offertest.WithFaults(fault)), want)
	}
	require.Contains(t, check(fleetOf(func(*fleet) {}), offertest.WithoutChecks("drained")), `"drain"`)
}

// Whatever else fails meanwhile, drains and shortages end. The fleet needs every agent, and refuses what it cannot use for a day.
func TestAddedFaultsHeal(t *testing.T) {
	random := long.Rand(t)
	start := fleetOf(func(f *fleet) {
		f.size, f.needs = 3, resource.MustParse("cpus:4;mem:200")
		f.offered = func(o msg.Offer) {
			if o.Resources.Contains(f.needs) {
				f.plan(o)
			} else {
				_ = framework.Answer(f.d, framework.Reply{RefuseFor: 24 * time.Hour}, o)
			}
		}
	})

	for range long.OrMore(t, 3000, long.Or(t, 150, 5)) {
		faults := overlappingFaults(random)
		require.Empty(t, check(start, offertest.WithFaults(faults), offertest.WithSeed(random.Uint64N(1000))))
	}
}

func overlappingFaults(random *rand.Rand) (lines string) {
	kinds := []string{
		"drain agent-1", "drain agent-1", "drain agent-2", "full-cluster", "small-offers cpus:3", "small-offers mem",
		"kill master", "crash-agent agent-1", "kill-agent agent-1", "replace-agent agent-1", "stop-agent agent-1",
		"partition agent-1 master", "partition scheduler-1 master", "pause master", "rescind number 2",
	}
	for range 2 + random.IntN(5) {
		lasts := []int{1, 30, 200, 900}[random.IntN(4)]
		lines += fmt.Sprintf("%ds %s for %ds\n", random.IntN(60), kinds[random.IntN(len(kinds))], random.IntN(lasts))
	}
	return lines
}

func noIdleReservations(c *offertest.Cluster) error {
	for _, agent := range c.Snapshot().Books {
		unused := agent.Free.Add(agent.Offered.Unallocate())
		if idle := unused.Filter(resource.Resource.IsDynamicallyReserved); !idle.IsEmpty() {
			return fmt.Errorf("no task uses %s", idle)
		}
	}
	return nil
}

// The recipe finds the reservation that a worker has left behind, and passes a scheduler that releases it.
// docs/frameworks.md
func TestLeakedReservationsAreFound(t *testing.T) {
	long.Only(t, "needs all added runs")
	leak := fleetBug{adapt: func(f *fleet, bug bool) {
		f.want = func() error { return noIdleReservations(f.c) }
		f.c.After(time.Minute, func() {
			f.size = 1
			f.trim()
		})

		f.offered = func(o msg.Offer) {
			if !bug && !f.isShort() {
				f.release(o, o.Resources)
				return
			}
			p := framework.Plan(f.d, o)
			p.RefuseFor = time.Minute
			for f.isShort() && p.LaunchReserved(f.nextTask(f.needs)) {
				f.hire(o, f.needs)
			}
			_ = p.Answer()
		}
	}}
	require.Contains(t, firstLine(leak.check(true, fewRuns)), "no task uses cpus")
	require.Empty(t, leak.check(false, fewRuns))
}

// A master makes no offer below a minimum, so a scheduler need not check for that.
func TestSmallOffersKeepMinimums(t *testing.T) {
	least := resource.MustParse("cpus:0.5;mem:200").Quantities()
	strictWithMinimum := offer.StrictDRF()
	strictWithMinimum.MinAllocatable = []resource.Quantities{least}

	for name, c := range map[string]struct {
		rules offer.Rules
		adapt func(*fleet)
	}{
		"of the rules": {strictWithMinimum, func(*fleet) {}},
		"by default":   {offer.Rules{}, func(f *fleet) { f.needs = resource.MustParse("cpus:0.01;mem:32") }},
		"of the framework": {offer.StrictDRF(), func(f *fleet) {
			f.info.MinAllocatable = map[role.Name][]resource.Quantities{"web": {least}}
		}},
		"of a constraint": {offer.StrictDRF(), func(f *fleet) { f.info.Constraints = offer.Constraints{"web": {{AtLeast: least}}} }},
	} {
		t.Run(name, func(t *testing.T) {
			shrunkOffers := 0
			start := fleetOf(func(f *fleet) {
				c.adapt(f)
				f.offered = func(o msg.Offer) {
					if o.Resources.Quantity("mem") == resource.Whole(200) {
						shrunkOffers++
					}
					f.launchIf(true, o, f.needs)
				}
			})

			faults := offertest.WithFaults("0s small-offers mem:31 for 1m\n0s small-offers mem:200 for 2m")
			require.Empty(t, check(start, faults, offertest.WithRules(c.rules)))
			require.Positive(t, shrunkOffers)
		})
	}
}
