package runner

import (
	"errors"

	"github.com/proffer-go/proffer/internal/task/mpi"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// slots returns how many ranks each member takes: one for each whole cpu.
func (s *Spec) slots() int { return int(s.Needs.Quantity("cpus") / resource.Whole(1)) }

// CheckMPI returns an error if MPI does not go with the other fields.
func (s *Spec) CheckMPI() error {
	switch {
	case !s.MPI:
		return nil
	case s.Nodes == 0:
		return errors.New("--mpi needs --nodes, the number of agents that run the ranks")
	case s.slots() == 0:
		return errors.New("--mpi needs --cpus 1 or more, because each member takes one rank for each whole cpu")
	case s.Image != "":
		return errors.New("--mpi does not work with --image; install MPI and your program on the agents")
	}
	return nil
}

// shareSecret gives the members of one launch what they need to start each other's ranks.
func (s *Spec) shareSecret(tasks []msg.TaskInfo) {
	for _, v := range mpi.NewLaunch(s.slots()) {
		for i := range tasks {
			setVariables(&tasks[i], Pair(v))
		}
	}
}
