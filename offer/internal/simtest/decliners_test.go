package simtest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/role"
)

// Frameworks without hints that want nothing idle at most 3 % of the cluster over time, all together. Suppressed ones idle nothing.
func TestManyDecliningFrameworksIdleLittle(t *testing.T) {
	for _, habit := range long.OrFirst(t, 2, []string{"declines", "suppresses", "revives", "is replaced"}) {
		for _, count := range long.OrFirst(t, 1, []int{6, 30}) {
			rules := offer.DefaultRules(offer.V2)
			rules.Interval = 0
			w, agents := newWorld(t, offer.Config{Rules: rules}), long.Or(t, 4, 1)
			span := time.Duration(long.Or(t, 4, 2)) * time.Hour // in two hours, 30 frameworks can reach the bound by chance
			for range agents {
				w.agent("cpus:8;mem:32768")
			}
			busy := w.add(&tenant{role: "busy", task: cpusWithMem(1), each: endless, left: endless, lasts: w.between(time.Minute, 3*time.Minute)})
			var join func(name string)
			join = func(name string) {
				f := w.add(&tenant{role: role.Name(name), principal: name, refuse: time.Minute})
				switch habit {
				case "suppresses":
					w.after(70*time.Second, func() { w.ok(w.a.Suppress(w.now, f.id)) })
					w.from = offer.Time(80 * time.Second)
				case "revives":
					for d := time.Minute; d < span; d += 5 * time.Minute {
						w.after(d, func() { w.ok(w.a.Revive(w.now, f.id)) })
					}
				case "is replaced":
					w.after(w.between(5*time.Minute, 15*time.Minute)(), func() {
						w.ok(w.a.RemoveFramework(w.now, f.id))
						join(string(f.id))
					})
				}
			}
			for i := range count {
				join(fmt.Sprint("idle", i))
			}
			w.run(span)
			idle, most := 1-w.mean(busy)/float64(8*agents), .03
			if habit == "suppresses" {
				most = .001
			}
			if t.Logf("each of %d %s: %.1f %% are idle", count, habit, 100*idle); idle > most {
				t.Errorf("want at most %.1f %%", 100*most)
			}
		}
	}
}
