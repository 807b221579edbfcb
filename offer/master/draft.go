package master

// Draft is the answer to a read that the caller has to finish; see [msg.Operate]. Sorting and copying the rows of a large cluster
// takes long. A draft only notes which rows there are, so that this work does not hold up the machine.
type Draft struct {
	// Partial is what a host needs at once. For [msg.SubscribeEvents] it is an [EventsResult] without Snapshot and State. For other
	// calls it is nil.
	Partial Result

	finish func() Result
}

// Finish returns the result, as it was at the step of the call. Call it once, on any goroutine. It does not use the machine.
func (d *Draft) Finish() Result { return d.finish() }

func (*Draft) isResult() {}

// draft returns the answer to a read: what finish makes of b, without the parts that the viewer may not see.
func draft[R Result](v *viewer, b *moment, finish func(*moment) R) *Draft {
	v.askAhead(b)
	return &Draft{finish: func() Result { return v.visible(finish(b.sorted())) }}
}
