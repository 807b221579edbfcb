// Package mpi lets mpiexec start its ranks inside the members of a command with --mpi, without ssh and without a shared directory.
//
// Each member is a second process of the agent's program, in the member's task. It waits on its port. Member 0 also runs the user's
// command, with variables that make mpiexec call a stand-in for ssh. The stand-in is one more process of that program. It hands its command
// line to a member, which runs it. When the user's command has succeeded, member 0 tells the others to end. After a failure the scheduler
// kills them.
package mpi

import (
	"crypto/rand"
	"os"
	"runtime"
	"strconv"
)

// memberName is argument 0 of a member. It makes a program that imports this package act as one.
const memberName = "proffer: member of an MPI command"

// SignalVariable has the signal of proffer run --signal, such as USR1. The agent sends it to a member, and member 0 passes it on to the
// user's command.
const SignalVariable = "PROFFER_MPI_SIGNAL"

// Member returns the program and the arguments of a member for the user's command. Only a process of this program may start it.
func Member(command []string) (program string, args []string, err error) {
	program, err = programOf("self")
	return program, append([]string{memberName}, command...), err
}

// programOf returns a path of this program. On Linux it leads through a process, and so works even if the file was replaced, or is in a
// directory that the task's user cannot enter.
func programOf(process string) (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/" + process + "/exe", nil
	}
	return os.Executable()
}

// A member reads these variables, and also PROFFER_RANK and PROFFER_PEERS.
const (
	secretVariable = "PROFFER_MPI_SECRET"
	slotsVariable  = "PROFFER_MPI_SLOTS"
)

// Variable is a variable of the environment.
type Variable struct{ Name, Value string }

// NewLaunch returns the variables that all members of one launch need. They have a new secret. Each member takes slots ranks.
func NewLaunch(slots int) []Variable {
	return []Variable{{secretVariable, rand.Text()}, {slotsVariable, strconv.Itoa(slots)}}
}
