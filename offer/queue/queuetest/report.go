package queuetest

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/test/shrink"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

// simplify leaves out the streams and details that the failure does not need.
func (s *setup) simplify(h history, f *failure) (history, *failure) {
	fails := func(simpler history) bool {
		again := s.play(simpler)
		if again == nil || again.property != f.property {
			return false
		}
		f = again
		return true
	}
	h = shrink.List(h, fails)
	changes := []func(*Stream){
		func(s *Stream) { s.Every, s.Burst = 0, 0 },
		func(s *Stream) { s.From = 0 },
		func(s *Stream) { s.StopTakes = 0 },
	}
	if len(s.kinds) == 0 {
		changes = append(changes,
			func(s *Stream) { s.Job.Takes, s.Job.Priority = 0, 0 },
			func(s *Stream) { s.Runs = time.Hour },
			func(s *Stream) { s.Job.Count = 0 })
		for _, name := range slices.Backward(s.names) {
			changes = append(changes, func(s *Stream) {
				if rest := s.Job.Needs.Filter(func(r resource.Resource) bool { return r.Name != name }); name != "cpus" && !rest.IsEmpty() {
					s.Job.Needs = rest
				}
			})
		}
	}
	for _, change := range changes {
		simpler := slices.Clone(h)
		for i := range simpler {
			change(&simpler[i])
		}
		if !reflect.DeepEqual(simpler, h) && fails(simpler) {
			h = simpler
		}
	}
	return h, f
}

// suspect is a setting that may cause a failure.
type suspect struct {
	name, advice string
	remove       func(*queue.Config)
}

// suspects lists the settings that can matter in a history, the likeliest first. It leaves out those that the property itself is about.
func (s *setup) suspects(h history, f *failure) (list []suspect) {
	add := func(isSet bool, name, advice string, remove func(*queue.Config)) {
		if isSet {
			list = append(list, suspect{name, advice, remove})
		}
	}
	cfg := s.cfg
	add(cfg.Share != nil, "Config.Share", s.shareAdvice(h, f), func(c *queue.Config) { c.Share = nil })
	for i, q := range cfg.Quota {
		isNear := func(s Stream) bool { return s.Job.Role.IsWithin(q.Role.Top()) }
		if parentOf(q.Role) != "" && !slices.ContainsFunc(h, isNear) {
			continue
		}
		isOwn := f.property == guarantees && f.team.IsWithin(q.Role)
		add(!q.Guarantees.IsEmpty() && !isOwn, fmt.Sprintf("the guarantee of %v for %s", q.Guarantees, q.Role),
			s.guaranteeAdvice(h, f),
			func(c *queue.Config) {
				for k := range c.Quota {
					if c.Quota[k].Role.IsWithin(q.Role) {
						c.Quota[k].Guarantees = resource.Quantities{}
					}
				}
			})
		add(!q.Limits.IsEmpty() && f.property != limits, fmt.Sprintf("the limit of %v for %s", q.Limits, q.Role), "",
			func(c *queue.Config) { c.Quota[i].Limits = resource.Limits{} })
	}
	add(cfg.Behind == queue.Pass, "Behind: Pass", "It keeps no room for a large job. Use Backfill, or pass your own kinds with Jobs.",
		func(c *queue.Config) { c.Behind = queue.Backfill })
	add(cfg.Behind == queue.Wait, "Behind: Wait", "", func(c *queue.Config) { c.Behind = queue.Backfill })
	for i, rule := range []queue.Reclaim{queue.ForGuarantees, queue.ForShares, queue.ForPriority} {
		if cfg.Reclaim&rule == 0 || rule == queue.ForGuarantees && f.property == guarantees {
			continue
		}
		name := []string{"ForGuarantees", "ForShares", "ForPriority"}[i]
		x := suspect{name: "Reclaim: " + name, remove: func(c *queue.Config) { c.Reclaim &^= rule }}
		if f.property == lostWork {
			x.advice = "Raise MinRun, or protect long jobs. If your jobs resume from checkpoints, skip this property."
			list = slices.Insert(list, 0, x)
		} else {
			list = append(list, x)
		}
	}
	add(cfg.MinRun != 0, "Config.MinRun", "", func(c *queue.Config) { c.MinRun = 0 })
	add(cfg.HalfLife != 0, "Config.HalfLife", "", func(c *queue.Config) { c.HalfLife = 0 })
	add(len(cfg.Weights) > 0, "Config.Weights", "", func(c *queue.Config) { c.Weights = nil })
	add(cfg.Fill != queue.Pack, "Config.Fill", "", func(c *queue.Config) { c.Fill = queue.Pack })
	add(cfg.Pull, "Config.Pull", "", func(c *queue.Config) { c.Pull = false })
	return list
}

// cause plays the history again without one setting at a time, and names the first one that makes the difference.
func (s *setup) cause(h history, f *failure) string {
	for _, x := range s.suspects(h, f) {
		without := *s
		without.cfg.Quota = slices.Clone(s.cfg.Quota)
		x.remove(&without.cfg)
		if without.play(h) == nil {
			return strings.TrimSpace(fmt.Sprintf("The probable cause is %s: without it, this history passes.\n%s", x.name, x.advice))
		}
	}
	if f.property == ownInvariant {
		return "No single setting causes this."
	}
	return "No single setting causes this. Either several do, or the queue has a fault: then please report it."
}

func (s *setup) report(h history, f *failure) string {
	var b strings.Builder
	fmt.Fprintf(&b, "queuetest: %s: %s.\n\nThe history, with the jobs that have finished after %s:\n", f.property, f.text, short(f.at))
	for i := range h {
		fmt.Fprintf(&b, "%s: %d\n", strings.TrimSuffix(h[i:i+1].String(), "\n"), f.finished[i])
	}
	if f.explained != "" {
		fmt.Fprintf(&b, "\nExplain says: %s.\n", f.explained)
	}
	fmt.Fprintf(&b, "\n%s\n\nTo repeat it, with your settings in cfg", s.cause(h, f))
	if f.property == ownInvariant {
		b.WriteString(" (add your option Always)")
	}
	fmt.Fprintf(&b, ":\n    queuetest.Check(t, cfg, %s, ", strings.Join(s.machinesCode, ", "))
	if len(s.skipped) > 0 {
		var names fields
		for _, name := range s.skipped {
			names.add(true, "%q", name)
		}
		fmt.Fprintf(&b, "queuetest.Skip(%s), ", names)
	}
	b.WriteString("queuetest.Replay(\n")
	for _, stream := range h {
		fmt.Fprintf(&b, "        %s,\n", stream.code())
	}
	b.WriteString("    ))")
	if slices.Contains(allProperties, f.property) {
		fmt.Fprintf(&b, "\n\nIf you accept this, add queuetest.Skip(%q).", f.property)
	}
	return b.String()
}
