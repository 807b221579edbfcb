package runs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/strictjson"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/resource"
)

// world is a simulated cluster with a Service and its store. The Service can crash at any moment, also within a write.
type world struct {
	*offertest.Cluster
	t          testing.TB
	random     *rand.Rand
	cfg        Config
	data       map[string][]byte // the store
	disk       time.Duration     // the longest time of a commit
	service    *Service          // nil: it has crashed
	frameworks map[string]bool   // names of the frameworks of service
	keys       int
	services   int // so far
	writes     int
}

func newWorld(t testing.TB, c *offertest.Cluster, seed uint64) *world {
	return &world{Cluster: c, t: t, random: rand.New(rand.NewPCG(seed, 0)), data: map[string][]byte{}, disk: 20 * time.Millisecond}
}

// start makes a Service from the store.
func (w *world) start() {
	var s *Service
	var write func()
	woken, cfg := false, w.cfg
	w.frameworks = map[string]bool{}
	w.services++
	cfg.Now, cfg.Entropy = w.Now, strconv.Itoa(w.services)
	cfg.Open = func(c framework.SchedulerConfig, x framework.Scheduler) (framework.HostDriver, error) {
		w.frameworks[c.Framework.Name] = true
		return limitedLink{w.SchedulerOf(c, x).(framework.HostDriver), w.t}, nil
	}
	cfg.Ask = func(_ string, call msg.OperatorCall, answer func(master.Result)) {
		w.After(0, func() { r, _ := w.Ask(call); answer(r) })
	}
	cfg.Wake = func() {
		if !woken {
			woken = true
			w.After(0, write)
		}
	}
	write = func() {
		if woken = false; w.service != s {
			return
		}
		commits, done := s.Write()
		if done == nil {
			return
		}
		w.writes++
		ops := slices.Concat(commits...) // a crash may come after any operation, as if each were a commit
		before, cut := time.Duration(w.random.Int64N(int64(w.disk))), w.random.IntN(len(ops)+1)
		for i, part := range [][]registry.Op{ops[:cut], ops[cut:], nil} {
			w.After(before*time.Duration(i+1)/3, func() {
				if w.service != s {
					return
				}
				if registry.Apply(w.data, part); i == 2 {
					done()
					write()
				}
			})
		}
	}
	s, err := NewService(cfg, maps.Clone(w.data))
	require.NoError(w.t, err)
	w.service = s
	var tick func()
	tick = func() {
		if w.service == s {
			s.Tick()
			w.After(tickInterval, tick)
		}
	}
	tick()
}

func (w *world) crash() {
	if w.service == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(w.frameworks)) {
		w.KillScheduler(name)
	}
	w.service.Close()
	w.service = nil
}

// request repeats a request until it is answered, as a client does.
func (w *world) request(f func(*Service) (any, error), answer func(any, error)) {
	answered := false
	var try func()
	try = func() {
		if answered {
			return
		}
		if s := w.service; s != nil {
			s.serve(f, func(result any, err error) {
				if lost := w.disk > time.Second/10 && w.random.IntN(3) == 0; !answered && !lost {
					answered = true
					answer(result, err)
				}
			})
		}
		w.After(time.Second, try)
	}
	try()
}

// ask makes a request, and lets time pass until it is answered.
func (w *world) ask(f func(*Service) (any, error)) (result any, err error) {
	answered := false
	w.request(f, func(r any, e error) { result, err, answered = r, e, true })
	for !answered {
		w.Advance(w.disk)
	}
	return result, err
}

// submitting returns the request for a run. flags are Options and After.
func (w *world) submitting(principal string, s runner.Spec, flags ...any) func(*Service) (any, error) {
	w.keys++
	key, list := strconv.Itoa(w.keys), listOf(s.Many, func(int) bool { return true })
	return func(service *Service) (any, error) {
		var sent spec
		require.NoError(w.t, strictjson.Unmarshal(encode(spec{s}), &sent))
		require.NoError(w.t, sent.check(list))
		q := submission{Key: key, User: principal, Spec: sent}
		for _, f := range flags {
			if o, ok := f.(Options); ok {
				q.Options = o
			} else {
				q.After = f.(After)
			}
		}
		return service.submit(principal, q, list)
	}
}

func (w *world) submit(principal string, s runner.Spec, flags ...any) string {
	r, err := w.ask(w.submitting(principal, s, flags...))
	require.NoError(w.t, err)
	return r.(Receipt).ID
}

// retry is the request as the Host makes it.
func (w *world) retry(principal, id string, changes Changes) (string, error) {
	w.keys++
	q := submission{Key: strconv.Itoa(w.keys), User: principal, Changes: changes}
	r, err := w.ask(func(s *Service) (any, error) { return s.retry(principal, id, q, "") })
	if needed, ok := r.(listNeeded); ok {
		list, missing := readList(needed.id, needed.size, w.data)
		require.NoError(w.t, missing)
		r, err = w.ask(func(s *Service) (any, error) { return s.retry(principal, id, q, list) })
	}
	receipt, _ := r.(Receipt)
	return receipt.ID, err
}

func (w *world) kill(principal, id string) {
	_, err := w.ask(func(s *Service) (any, error) { return s.kill(principal, id, nil) })
	require.NoError(w.t, err)
}

func (w *world) restart() {
	w.crash()
	w.start()
}

func (w *world) report(principal, id string) Report {
	r, err := w.ask(func(s *Service) (any, error) { return s.report(principal, id, true) })
	require.NoError(w.t, err)
	return r.(Report)
}

// job returns a run of count commands that need so many cpus.
func job(name string, count, cpus int) runner.Spec {
	return runner.Spec{Name: name, Role: "dev", Command: []string{"work"}, Needs: resource.MustParse(fmt.Sprintf("cpus:%d;mem:8", cpus)),
		Many: &runner.List{First: 1, Count: count}}
}

// skip moves the clock of the Service ahead, and lets it forget what is old then.
func (w *world) skip(d time.Duration) {
	w.service.cfg.Now = func() offer.Time { return w.Now().Add(d) }
	w.Advance(3 * time.Second)
}
