package released_test

import "testing"

// Tapes of revision 11 play to their ends. They have replicas with volumes, which are scaled, abandoned and rolled out.
// Only the agents differ: they now check a volume's directory at each launch.
func TestTapesOfRevision11Replay(t *testing.T) { replayAll(t, "3f4e9d6f/tapes.tar.gz", "agent") }

// Tapes of revision 12 replay. They have a clustered service that crashes and is resized, beside calls.
func TestTapesOfRevision12Replay(t *testing.T) { replayAll(t, "6d8f5c36/tapes.tar.gz") }
