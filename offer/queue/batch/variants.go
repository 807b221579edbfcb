package batch

import (
	"cmp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// variants lets jobs run whose executors have the same id, but different descriptions. A worker runs one executor for each id, and
// the master refuses a task that describes it differently. Such a task then gets a variant: its own executor, under another id.
//
// The executor of a function never ends by itself, so the scheduler shuts idle variants down.
type variants struct {
	session *session
	byAgent map[offer.AgentID]*agentVariants
}

type agentVariants struct {
	members map[msg.ExecutorID]int // of each variant that runs
	idle    []msg.ExecutorID       // the earliest first
}

// mostIdleVariants is for each agent.
const mostIdleVariants = 8

// executorFor returns the executor with which j starts on an offer: its own, or a variant.
func (vs *variants) executorFor(j *job, on *msg.Offer) msg.ExecutorInfo {
	own, there := *j.task.Executor, vs.byAgent[on.Agent]
	if there == nil && j.variant == "" {
		return own
	}

	variant := variantOf(own, on.Attributes)
	if j.variant != "" {
		return variant
	}
	if _, runs := there.members[variant.ID]; runs {
		return variant
	}
	return own
}

// useVariant is called when an agent runs the executor of j with another description.
func (j *job) useVariant() {
	if e := j.task.Executor; e != nil {
		j.variant = variantOf(*e, resource.Attributes{}).ID
	}
}

// executorID returns the id of the executor that j waits for. j has one.
func (j *job) executorID() msg.ExecutorID { return cmp.Or(j.variant, j.task.Executor.ID) }

// variantOf returns e with an id that only equal descriptions get, also from later schedulers. The worker finds the function by the Name.
func variantOf(e msg.ExecutorInfo, worker resource.Attributes) msg.ExecutorInfo {
	description, _ := msg.Marshal(launchOf(msg.TaskInfo{Executor: &e})) // after an error, the launch fails in any case

	lacksName := hasAttribute(worker, taskmeta.FunctionsAttribute) && !hasAttribute(worker, taskmeta.FunctionAttribute(e.Name))
	if e.Name == "" || lacksName {
		e.Name = string(e.ID)
	}
	e.ID = msg.ExecutorID(variantPrefix(e.ID) + digest(string(description), 8))
	return e
}

func variantPrefix(id msg.ExecutorID) string { return msg.CutText(string(id), maxBase) + "-" }

func hasAttribute(all resource.Attributes, name string) bool {
	_, has := all.First(name)
	return has
}

// began records a member that was launched with a variant.
func (vs *variants) began(m *member, id msg.ExecutorID) {
	there := vs.byAgent[m.agent.spec.ID]
	if there == nil {
		there = &agentVariants{members: map[msg.ExecutorID]int{}}
		vs.byAgent[m.agent.spec.ID] = there
	}

	m.variant = id
	there.members[id]++
	there.idle = slices.DeleteFunc(there.idle, func(other msg.ExecutorID) bool { return other == id })
}

// adopt records a member that an earlier scheduler has launched on this executor.
func (vs *variants) adopt(m *member, id msg.ExecutorID) {
	if own := m.attempt.job.task.Executor; own != nil && strings.HasPrefix(string(id), variantPrefix(own.ID)) {
		vs.began(m, id)
	}
}

// ended undoes began. It ignores other members.
func (vs *variants) ended(m *member) {
	if m.variant == "" {
		return
	}

	agent := m.agent.spec.ID
	there := vs.byAgent[agent]
	there.members[m.variant]--
	if there.members[m.variant] > 0 {
		return
	}

	if holdsResources := !m.attempt.job.task.Executor.Resources.IsEmpty(); holdsResources {
		vs.shutDown(agent, m.variant)
		return
	}
	there.idle = append(there.idle, m.variant)
	if len(there.idle) > mostIdleVariants {
		vs.shutDown(agent, there.idle[0])
		there.idle = there.idle[1:]
	}
}

func (vs *variants) shutDown(agent offer.AgentID, id msg.ExecutorID) {
	_ = vs.session.driver.Shutdown(msg.ExecutorRef{Agent: agent, Executor: id})
	delete(vs.byAgent[agent].members, id)
}

// agentLost forgets an agent, unless members may come back with it.
func (vs *variants) agentLost(id offer.AgentID) {
	if there := vs.byAgent[id]; there != nil && len(there.members) == len(there.idle) {
		delete(vs.byAgent, id)
	}
}
