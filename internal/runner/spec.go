// Package runner is the logic of proffer run: it runs one command or many on a cluster, each at most once, and copies their output.
//
// Scheduler decides what runs. It is an ordinary framework.Scheduler without I/O. Run connects it to a master, to the agents' files and to
// a terminal.
package runner

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// Label marks the frameworks of proffer run. Its value is the name of the run.
const Label = "proffer/run"

// failoverTimeout is how long the master keeps the tasks of a run without a connection, and how long a run looks for a master.
const failoverTimeout = time.Minute

// Spec says what to run.
type Spec struct {
	Name    string
	Role    role.Name
	Command []string
	// Needs has the resources of each command, as batch.Scheduler.Submit reads them: ports:2 means any two ports, and a volume is
	// found by its id.
	Needs resource.Resources
	On    []offer.Constraint // all must hold for an agent
	Env   []msg.EnvVar
	Dir   string        // where the command runs; "": in its sandbox
	Time  time.Duration // the limit for each command; 0: none
	Many  *List         // nil: one command
}

func (s *Spec) count() int {
	if s.Many == nil {
		return 1
	}
	return s.Many.Count
}

func (s *Spec) constraints() []offer.ConstraintGroup {
	if len(s.On) == 0 {
		return nil
	}
	return []offer.ConstraintGroup{{Attributes: s.On}}
}

// Framework describes the framework of the run.
func (s *Spec) Framework(user, principal string) msg.FrameworkInfo {
	name := s.Name
	info := msg.FrameworkInfo{Name: "proffer run " + name, User: user, Principal: principal, Roles: []role.Name{s.Role},
		FailoverTimeout: failoverTimeout, Checkpoint: true, Labels: []resource.Label{{Key: Label, Value: &name}},
		Capabilities: msg.Capabilities{MultiRole: true, ReservationRefinement: true, PartitionAware: true, SharedResources: true,
			GPUResources: s.Needs.Quantity("gpus") > 0}} // else see Scheduler.widen
	if groups := s.constraints(); groups != nil {
		info.Constraints = offer.Constraints{s.Role: groups}
	}
	return info
}

var notInID = regexp.MustCompile(`[^A-Za-z0-9_]+`)

// idPrefix returns the start of the ids of all tasks. It contains the name.
func (s *Spec) idPrefix(unique string) string {
	word := notInID.ReplaceAllString(s.Name, "-")
	return strings.Trim(word[:min(len(word), 40)]+"-"+unique, "-")
}

// inDirectory is a script that runs its other arguments in the directory $0, because a task cannot name a directory. The shell does not
// interpret the arguments.
const inDirectory = `cd "$0" && exec "$@"`

// commandInfo returns the command with this index, for a task that has these resources.
func (s *Spec) commandInfo(index int, has resource.Resources) *msg.CommandInfo {
	args, env := slices.Clone(s.Command), slices.Clone(s.Env)
	if s.Many != nil {
		env = append(env, msg.EnvVar{Name: "PROFFER_INDEX", Value: strconv.Itoa(index)})
	}
	if item, ok := s.Many.item(index); ok {
		env = append(env, msg.EnvVar{Name: "PROFFER_ITEM", Value: item})
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "{}", item)
		}
	}
	ports, _ := has.Ranges("ports")
	n := 0
	for r := range ports.All() {
		for port := r.Begin; port <= r.End && n < maxPortVariables; port, n = port+1, n+1 {
			env = append(env, msg.EnvVar{Name: "PORT" + strconv.Itoa(n), Value: strconv.FormatUint(port, 10)})
		}
	}
	if s.Dir != "" {
		args = append([]string{"/bin/sh", "-c", inDirectory, s.Dir}, args...)
	}
	return &msg.CommandInfo{Value: args[0], Arguments: args, Env: env}
}

// maxPortVariables keeps a task small that asks for a whole range of ports.
const maxPortVariables = 1000
