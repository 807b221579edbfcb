package simulate

import (
	"slices"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
)

// machine is the disk of an agent's machine. It also gives the agent a launcher whose processes can survive SIGKILL.
type machine struct {
	agent.Store
	node      msg.Node
	survivors *survivors
	files     map[string][]byte // in which the host keeps the survivors
}

// WrapLauncher is called by package inproc.
func (m *machine) WrapLauncher(l host.AdoptingLauncher) host.AdoptingLauncher { return launcher{l, m} }

// launcher adds the surviving processes to the exits of executors, as the launcher of real processes does.
type launcher struct {
	host.AdoptingLauncher
	m *machine
}

func (l launcher) Start(s agent.Start, exited func(host.Exit)) error {
	return l.AdoptingLauncher.Start(s, func(e host.Exit) { exited(l.withSurvivor(s.Container, e)) })
}

var _ host.SurvivorWatcher = launcher{}

// TrackIn returns the processes that executors have left while the agent was away, unless Adopt reports them.
func (l launcher) TrackIn(string) map[msg.ContainerID]string {
	orphans := map[msg.ContainerID]string{}
	for _, s := range l.m.survivors.all {
		if s.of.info.Agent == l.m.node && !s.of.lasts() {
			orphans[s.of.info.Container] = s.id
		}
	}
	return orphans
}

// Adopt also reports the executors that have left a process while the agent was away.
func (l launcher) Adopt(keep []msg.ContainerID, exited func(msg.ContainerID, host.Exit)) []msg.ContainerID {
	found := l.AdoptingLauncher.Adopt(keep, func(c msg.ContainerID, e host.Exit) { exited(c, l.withSurvivor(c, e)) })
	for _, c := range keep {
		if s := l.m.survivors.of(executorNode(l.m.node, c)); s != nil && s.of.lasts() && !slices.Contains(found, c) {
			found = append(found, c)
			exited(c, host.Exit{Status: -1, Survivors: s.id})
		}
	}
	return found
}

func (l launcher) withSurvivor(c msg.ContainerID, e host.Exit) host.Exit {
	if s := l.m.survivors.kill(executorNode(l.m.node, c)); s != nil {
		e.Survivors = s.id
	}
	return e
}

// Files is called by package host.
func (l launcher) Files() map[string][]byte { return l.m.files }

// Survives reports whether a process still exists.
func (l launcher) Survives(id string) bool {
	return slices.ContainsFunc(l.m.survivors.all, func(s *survivor) bool { return s.id == id })
}

// WhenGone is called by package host.
func (l launcher) WhenGone(id string, f func()) {
	for _, s := range l.m.survivors.all {
		if s.id == id {
			s.whenGone = f
			return
		}
	}
	f()
}
