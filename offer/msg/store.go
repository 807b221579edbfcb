package msg

// Entry is a key and its value, in a registry or in an agent's checkpoint. Package registry documents the keys of a registry.
type Entry struct {
	Key   string
	Value []byte
}

// Results of a master's store, stepped into the master by its host.
type (
	// Loaded is the first input of a master: the contents of its registry with their revision. If Err is set, the registry could
	// not be read, and the master does not lead.
	Loaded struct {
		Revision uint64
		Entries  []Entry
		Err      error
	}
	// Committed answers the commit with the same Seq. If Err is nil, the commit is stored, and the registry is at Revision.
	Committed struct {
		Seq      uint64
		Revision uint64
		Err      error
		// Intact says that the host has read the registry again after Err. It had the master's last state, with all of this commit or
		// none of it, and was at Revision. The master then goes on, if the commit had only the mark for a large job.
		Intact bool `json:",omitempty"`
	}
)

// Deposed tells a master that it no longer leads, or cannot be sure of it. It sends nothing more.
type Deposed struct{ Cause string }

func (Deposed) isInput() {}

// Results of an agent's checkpoint, stepped into the agent by its host.
type (
	// Restored is the first input of an agent with a checkpoint: the contents of the checkpoint. If Err is set, it could not be
	// read, and the agent ends.
	Restored struct {
		Entries []Entry
		Err     error
	}
	// Recorded answers records. If Err is nil, all records up to Seq are stored. Else the records since the last answer may be
	// stored or not, and the agent ends.
	Recorded struct {
		Seq uint64
		Err error
	}
)

func (Loaded) isInput()    {}
func (Committed) isInput() {}
func (Restored) isInput()  {}
func (Recorded) isInput()  {}
