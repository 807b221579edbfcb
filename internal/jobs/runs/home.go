package runs

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// home identifies the agent that has a command's volume. Its id is not enough, because maintenance changes it. Nor are the host name
// and the volume's id, which other agents can share. But an agent keeps its node name in its work directory, beside the volumes.
type home struct {
	Place          // only Agent is set if the run no longer has a launch there
	node  msg.Node // "": the agent left before the name was stored, usually under an earlier release
}

// find returns the id under which the agent is registered now, or "" if it is away or cannot be told from others.
func (h home) find(all master.AgentsResult, spec *runner.Spec) offer.AgentID {
	for _, a := range all.Agents {
		if a.Info.ID == h.Agent || h.node != "" && a.Node == h.node {
			return a.Info.ID
		}
	}
	if h.node != "" || h.mayReturn(all) {
		return ""
	}

	// An agent also remembers its port, so its address is the next best evidence.
	matches := slices.DeleteFunc(h.candidates(all, spec), func(a msg.AgentInfo) bool { return a.IP != h.IP || a.Port != h.Port })
	if h.Port == 0 || len(matches) != 1 {
		return ""
	}
	return matches[0].ID
}

// mayReturn reports whether the master still expects the agent under its old id.
func (h home) mayReturn(all master.AgentsResult) bool {
	return slices.ContainsFunc(all.Recovered, func(a master.RecoveredRow) bool { return a.Info.ID == h.Agent }) ||
		slices.ContainsFunc(all.Unreachable, func(a master.UnreachableRow) bool { return a.ID == h.Agent })
}

// candidates returns the agents with the host name of h and volumes of the right ids.
func (h home) candidates(all master.AgentsResult, spec *runner.Spec) (found []msg.AgentInfo) {
	for _, a := range all.Agents {
		sameHost := h.Host == "" || a.Info.Hostname == h.Host
		if sameHost && spec.HasVolumesIn(a.Total) {
			found = append(found, a.Info)
		}
	}
	return found
}

// whyNotAtHome explains the wait of a command that may only restart on one agent. It sees only that agent, because others may have a volume
// with the same id.
func whyNotAtHome(ask runner.Ask, id offer.FrameworkID, spec *runner.Spec, h home) string {
	reason := fmt.Sprintf("it starts again only on %s, which has its volume", cmp.Or(h.Host, "the agent of its first attempt"))

	result, _ := ask(msg.GetAgents{}) // after an error, the agent counts as away
	all, _ := result.(master.AgentsResult)
	agent := h.find(all, spec)
	if others := h.candidates(all, spec); agent == "" && len(others) > 0 {
		return reason + "; " + h.whyNot(others[0], all)
	}

	only := master.AgentsResult{Agents: slices.DeleteFunc(all.Agents, func(a master.AgentRow) bool { return a.Info.ID != agent })}
	now, never := runner.WhyWaiting(func(call msg.OperatorCall) (master.Result, error) {
		if _, ok := call.(msg.GetAgents); ok {
			return only, nil
		}
		return ask(call)
	}, id, spec, "")
	if never || now == "" {
		return reason + "; it waits until that agent is there and offers what it needs"
	}
	return reason + "; " + now
}

// whyNot says why a candidate is not taken for the agent.
func (h home) whyNot(other msg.AgentInfo, all master.AgentsResult) string {
	const override = "To use that volume anyway, kill the run and submit it again"
	has := fmt.Sprintf("Agent %s on %s has a volume with the same id", other.ID, other.Hostname)

	switch {
	case h.node != "":
		return fmt.Sprintf("it waits until that agent is there. %s, but another work directory or principal. %s", has, override)
	case h.Port == 0 || h.mayReturn(all):
		return fmt.Sprintf("it is ambiguous which agent has the data, so it waits. %s. %s", has, override)
	}

	address := net.JoinHostPort(cmp.Or(h.IP, h.Host), strconv.Itoa(h.Port))
	return fmt.Sprintf("it is ambiguous which agent has the data, so it waits until exactly one has the old address %s. %s. %s", address, has, override)
}
