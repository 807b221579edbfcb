package offer_test

import "testing"

// No task can use a part of a gpu, and the client of the HTTP API cannot even read such an offer.
func TestKeptRoomLeavesWholeGPUs(t *testing.T) {
	s := keeping(t)
	s.agent("A1", "cpus:4;mem:1024;gpus:4", "used=S/s/cpus:4;mem:1024;gpus:4")
	s.frameworkMin("S", "s:gpu")
	s.framework("L", "l:gpu")
	s.hint("L", "l", 1, "cpus:1;mem:512;gpus:1.5")
	s.expect()

	s.release("S", "s", "A1", "cpus:3;mem:256;gpus:3")
	s.expect("A1 -> S/s: cpus:2; gpus:1") // 1.5 of the 3 free gpus are kept
}
