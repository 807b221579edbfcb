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
	file      []byte // in which the host keeps the survivors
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

// Adopt also reports the executors that have left a process while the agent was away.
func (l launcher) Adopt(keep []msg.ContainerID, exited func(msg.ContainerID, host.Exit)) []msg.ContainerID {
	found := l.AdoptingLauncher.Adopt(keep, func(c msg.ContainerID, e host.Exit) { exited(c, l.withSurvivor(c, e)) })
	for _, c := range keep {
		if s := l.m.survivors.of(executorNode(l.m.node, c)); s != nil && !slices.Contains(found, c) {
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

// SurvivorsFile is called by package host.
func (l launcher) SurvivorsFile() *[]byte { return &l.m.file }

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
