package runner

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

const (
	// MaxNodes limits Spec.Nodes, because each member gets the addresses of all.
	MaxNodes = 1000
	// RankLabel has the rank in the task of each member, if the Spec has Nodes.
	RankLabel = "proffer/rank"
)

// Member is a task of a command's last launch.
type Member struct {
	Task   msg.TaskID
	On     msg.Offer
	Ports  []string       // in the order of their variables
	Status msg.TaskStatus // the latest one; its Task is "" before the first
	Ended  bool
	Cause  bool // it was the first one that ended without finishing, so the others are killed
}

// show makes the fields of c describe one member.
func (c *Command) show(rank int) {
	m := &c.Members[rank]
	c.Rank, c.Task, c.On, c.Status = rank, m.Task, m.On, m.Status
}

// At returns a copy of c that describes one member.
func (c *Command) At(rank int) *Command {
	at := *c
	at.show(rank)
	return &at
}

func (c *Command) rankOf(task msg.TaskID) int {
	return slices.IndexFunc(c.Members, func(m Member) bool { return m.Task == task })
}

// cause returns the rank of the member that has made the command fail, or -1.
func (c *Command) cause() int {
	return slices.IndexFunc(c.Members, func(m Member) bool { return m.Cause })
}

// showEnd shows the member that decides the outcome, after all have ended. last is the decisive status of package batch, which does not
// know the order of the ends before a restart.
func (c *Command) showEnd(last msg.TaskStatus) {
	rank := c.cause()
	if at := slices.IndexFunc(c.Members, unlaunched); at >= 0 && rank >= 0 && !c.Killed && c.Members[rank].Status.State == msg.TaskKilled {
		c.Members[rank].Cause, c.Members[at].Cause, rank = false, true, at // an earlier scheduler has killed the others because of it
	}
	if rank < 0 && last.State != msg.TaskFinished {
		rank = c.rankOf(last.Task)
	}
	if rank < 0 {
		rank = slices.IndexFunc(c.Members, func(m Member) bool { return lostOutput(m.Status) })
	}
	c.show(max(rank, 0))
}

// unlaunched reports whether the launch of a member has failed.
func unlaunched(m Member) bool {
	return m.Status.State != msg.TaskKilled && m.Status.NeverStarted(msg.TaskHistory{Checkpoint: true})
}

// Succeeded reports whether the member that c describes has finished, and its agent has stored all its output. After the end of the
// command that is true of all members, or else false.
func (c *Command) Succeeded() bool {
	return c.Status.State == msg.TaskFinished && !lostOutput(c.Status)
}

func lostOutput(s msg.TaskStatus) bool { return taskmeta.HasLabel(s.Labels, taskmeta.LostOutputLabel) }

var onePort = resource.MustParse("ports:1", resource.ForeignNames())

// leastMemory covers the process that an agent needs for each command.
var leastMemory = resource.MustParse("mem:4")

// memberNeeds returns the resources of one task.
func (s *Spec) memberNeeds() resource.Resources {
	needs := s.Needs
	if mem := needs.Quantity("mem"); mem > 0 && mem < leastMemory.Quantity("mem") {
		needs = needs.Filter(func(r resource.Resource) bool { return r.Name != "mem" }).Add(leastMemory)
	}
	if s.Nodes > 0 {
		needs = needs.Add(onePort)
	}
	return needs
}

// CheckNodes returns an error if a run has too many members.
func (s *Spec) CheckNodes() error {
	switch {
	case s.Nodes < 0 || s.Nodes > MaxNodes:
		return fmt.Errorf("a command can use 1 to %d nodes", MaxNodes)
	case s.Nodes*s.Count() > maxCommands:
		return fmt.Errorf("the commands of one run can have %d members in all; split the run", maxCommands)
	}
	return nil
}

// completeMembers gives the tasks of a launch their commands.
func (r *Run) completeMembers(c *Command, tasks []msg.TaskInfo, on []msg.Offer) {
	for i := range tasks {
		t := &tasks[i]
		t.Command = r.commandInfo(c.Position, t.Resources)
		setVariables(t, r.Vars...)
		setVariables(t, Pair{"PROFFER_ATTEMPT", strconv.Itoa(c.Restarts + 1)})
		if r.Endless {
			series := r.TaskPrefix(r.Unique, c.Position)
			t.Labels = append(slices.Clip(t.Labels), resource.Label{Key: taskmeta.SeriesLabel, Value: &series})
		}
		if r.Script != "" {
			t.Data = []byte(r.Script)
		}
		if r.Port != 0 {
			port := strconv.Itoa(int(r.Port))
			t.Labels = append(slices.Clip(t.Labels), resource.Label{Key: PortLabel, Value: &port})
		}
	}
	if r.Nodes == 0 {
		return
	}
	if r.MPI {
		r.shareSecret(tasks)
	}
	peers := make([]string, len(tasks))
	for i, t := range tasks {
		peers[i] = net.JoinHostPort(cmp.Or(on[i].IP, on[i].Hostname), r.lastPort(t.Resources))
	}
	all, nodes := strings.Join(peers, ","), strconv.Itoa(r.Nodes)
	host, port, _ := net.SplitHostPort(peers[0])
	for i := range tasks {
		t, rank := &tasks[i], strconv.Itoa(i)
		t.Labels = append(slices.Clip(t.Labels), resource.Label{Key: RankLabel, Value: &rank})
		setVariables(t, Pair{"PROFFER_RANK", rank}, Pair{"PROFFER_NODES", nodes}, Pair{"PROFFER_PEERS", all})
		// torchrun reads these.
		setVariables(t, Pair{"PET_NNODES", nodes}, Pair{"PET_NODE_RANK", rank}, Pair{"PET_MASTER_ADDR", host}, Pair{"PET_MASTER_PORT", port})
	}
}

// setVariables sets variables of a task. They replace those with the same names.
func setVariables(t *msg.TaskInfo, all ...Pair) {
	for _, p := range all {
		others := slices.DeleteFunc(t.Command.Env, func(v msg.EnvVar) bool { return v.Name == p.Name })
		t.Command.Env = append(others, msg.EnvVar{Name: p.Name, Value: p.Value})
	}
}

// lastPort returns the port on which the other members reach a member. So the ports of --ports begin with PORT0.
func (s *Spec) lastPort(has resource.Resources) (port string) {
	for r := range s.otherPorts(has).All() {
		port = strconv.FormatUint(r.End, 10)
	}
	return port
}
