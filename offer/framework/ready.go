package framework

import "github.com/proffer-go/proffer/offer/msg"

// SchedulerReady has the effects that the host of a [SchedulerSession] must carry out. The host passes the same value to each Ready, which
// empties and reuses the slices.
type SchedulerReady struct {
	Dials     []msg.Node     // connect to each, and report a msg.LinkUp, or a msg.LinkDown with Link 0
	Sends     []msg.Envelope // send them in this order
	Closes    []msg.Link     // close a link after its Sends
	Callbacks []Callback     // one at a time, in this order; see Callback
	// Done is true if the session has ended. Carry out the other effects, then drop the session. Its Status says how it
	// ended.
	Done bool
}

func (r *SchedulerReady) reset() {
	r.Dials, r.Sends, r.Closes, r.Callbacks, r.Done = r.Dials[:0], r.Sends[:0], r.Closes[:0], r.Callbacks[:0], false
}

func (r *SchedulerReady) any() bool {
	return len(r.Dials)+len(r.Sends)+len(r.Closes)+len(r.Callbacks) > 0 || r.Done
}

// ExecutorReady has the effects that the host of an [ExecutorSession] must carry out. Its fields are as in [SchedulerReady].
type ExecutorReady struct {
	Dials     []msg.Node
	Sends     []msg.Envelope
	Closes    []msg.Link
	Callbacks []ExecutorCallback
	// Done is true if the session has ended. Carry out the other effects, then end the executor.
	Done bool
}

func (r *ExecutorReady) reset() {
	r.Dials, r.Sends, r.Closes, r.Callbacks, r.Done = r.Dials[:0], r.Sends[:0], r.Closes[:0], r.Callbacks[:0], false
}

func (r *ExecutorReady) any() bool {
	return len(r.Dials)+len(r.Sends)+len(r.Closes)+len(r.Callbacks) > 0 || r.Done
}
