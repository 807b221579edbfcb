package replay

import "fmt"

// revision numbers the behaviour of the machines. It goes up with each release that corrects the effects of a machine.
// A machine keeps the old behaviour for a configuration whose Revision is an earlier one.
const revision = 2

// keepRevision makes the machine of h behave as it did in the revision that recorded its tape.
func (h Header) keepRevision(recorded int) error {
	if recorded > revision {
		return fmt.Errorf("%w: it was recorded by revision %d; this version replays revisions up to %d", ErrVersion, recorded, revision)
	}
	var field *int
	switch {
	case h.Master != nil:
		field = &h.Master.Allocator.Revision
	case h.Agent != nil:
		field = &h.Agent.Revision
	case h.Scheduler != nil:
		field = &h.Scheduler.Revision
	default: // executors have had no correction
		return nil
	}
	if *field == 0 && recorded < revision {
		*field = recorded
	}
	return nil
}
