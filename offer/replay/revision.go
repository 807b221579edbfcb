package replay

import (
	"fmt"
	"reflect"
)

// revision numbers the behaviour of the machines. It goes up with each release that corrects the effects of a machine.
// A machine keeps the old behaviour for a configuration whose Revision is an earlier one.
const revision = 2

// keepRevision makes the machine of h behave as it did in the revision that recorded its tape.
func (h Header) keepRevision(recorded int) error {
	if recorded > revision {
		return fmt.Errorf("%w: it was recorded by revision %d; this version replays revisions up to %d", ErrVersion, recorded, revision)
	}
	var cfg any
	switch {
	case h.Master != nil:
		cfg = &h.Master.Allocator
	case h.Agent != nil:
		cfg = h.Agent
	case h.Scheduler != nil:
		cfg = h.Scheduler
	default:
		cfg = h.Executor
	}
	if f := reflect.ValueOf(cfg).Elem().FieldByName("Revision"); f.IsValid() && f.IsZero() && recorded < revision {
		f.SetInt(int64(recorded))
	}
	return nil
}
