package simulate

import (
	"context"
	"io"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/replay"
	"github.com/proffer-go/proffer/transport/inproc"
)

// Options configure how a plan is run. The zero value checks everything after every step, without a trace.
type Options struct {
	// CheckEvery is the number of steps between two checks of the machines' books. The default is 1.
	CheckEvery int
	// Trace gets a line for each event.
	Trace func(line string)
	// Record returns where to write the tape of a node; see inproc.Cluster.Record.
	Record func(h *replay.Header) (io.WriteCloser, error)

	sabotage func(*world) // tests of the invariants break something here; called at the beginning
}

// askAgain is the time before a retry if there was no master.
const askAgain = 5 * time.Second

// Run draws a plan and runs it. If ctx ends, the run stops and the report covers the time until then.
func Run(ctx context.Context, cfg Config) Report { return NewPlan(cfg).Run(ctx, Options{}) }

// Run runs the plan. It stops at the first violation.
func (p Plan) Run(ctx context.Context, o Options) Report {
	w := newWorld(p, o)
	defer w.c.Close()
	w.begin()
	if o.sabotage != nil {
		o.sabotage(w)
	}
	for _, d := range p.Work {
		if !w.until(ctx, d.At) {
			return w.verdict()
		}
		w.do(d)
	}
	if w.until(ctx, p.Duration) && w.rest(ctx) {
		w.finish(ctx)
	}
	return w.verdict()
}

// slice is the simulated time between two checks of the context.
const slice = time.Minute

// until advances time to at, counted from the beginning. It returns false if the run has to stop.
func (w *world) until(ctx context.Context, at time.Duration) bool {
	for now := w.elapsed(); now < at; now = w.elapsed() {
		if ctx.Err() != nil || w.c.Err() != nil {
			return false
		}
		w.c.Advance(min(at-now, slice))
		w.judge(w.survivors, w.survivors.look())
	}
	return ctx.Err() == nil && w.c.Err() == nil
}

func (w *world) elapsed() time.Duration { return w.c.Now().Sub(inproc.Begin) }

// rest heals all faults, lets the cluster come to rest, and checks that all parties agree. In the last quarter no task ends at
// first, so that free resources get used, and no task is launched at the end.
func (w *world) rest(ctx context.Context) bool {
	w.say("faults heal; quiet begins")
	w.resting = true
	w.faults.Heal()
	clear(w.away)
	quarter := w.plan.Quiet / 4
	for i := range 3 {
		w.awaken()
		if !w.until(ctx, w.elapsed()+quarter) || !w.starts.await(ctx) {
			return false
		}
		w.liftAll()
		w.relent()
		for _, t := range w.tenants {
			t.reconcile(i%2 == 0)
			t.reconcileOperations(i%2 == 0)
		}
	}
	w.still = true
	if !w.until(ctx, w.elapsed()+quarter/2) || !w.all(invariant.sated) {
		return false
	}
	w.calm = true
	return w.until(ctx, w.elapsed()+quarter/2) && w.all(invariant.quiet)
}

// all calls every invariant, and reports whether the run continues.
func (w *world) all(ask func(invariant) error) bool {
	for _, x := range w.watchers {
		w.judge(x, ask(x))
	}
	return w.violation == nil
}

// finish ends all frameworks and checks that nothing of them is left.
func (w *world) finish(ctx context.Context) {
	w.say("all frameworks end")
	w.closing, w.still = true, false
	for _, t := range w.tenants {
		t.driver.Stop(false)
	}
	if !w.until(ctx, w.elapsed()+time.Minute) {
		return
	}
	if m := w.c.Master(); m != nil {
		for _, f := range m.Frameworks() { // their schedulers never came back, so only an operator can end them
			w.operate(msg.TeardownFramework{Framework: f.Info.ID})
		}
	}
	if w.until(ctx, w.elapsed()+2*time.Minute) {
		w.all(invariant.over)
	}
}

// verdict completes the report.
func (w *world) verdict() Report {
	w.report.Simulated = w.elapsed()
	w.report.Faults = w.faults.Injected()
	if err := w.c.Err(); err != nil && w.violation == nil {
		w.violation = &Violation{Invariant: "cluster", At: w.elapsed(), Step: w.report.Steps, Text: err.Error()}
	}
	w.report.Violation = w.violation
	return w.report
}
