//go:build unix

package reaper

import (
	"math"
	"strconv"
	"syscall"
)

// end asks the command to end. It does so once, because many programs take a second SIGTERM as an order to hurry.
//
// A process that is forked during or after the signal gets none, and may run until the grace period ends. Nothing tells it from a program
// that a handler has started to clean up, not even the end of its parent: a trap may start one in the background, and then exit.
func (g *guardian) end() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.retired || g.asked {
		return
	}
	g.asked = true
	if g.first != 0 && !g.ended {
		_ = syscall.Kill(g.ownProgram(), g.first)
	} else {
		g.signalAll(syscall.SIGTERM)
	}
}

func (g *guardian) hangUp() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.retired {
		g.signalAll(syscall.SIGHUP)
		g.signalAll(syscall.SIGCONT) // as a terminal does, for stopped jobs
	}
}

// signalAll sends a signal to all processes of the command that are not spared. The caller must hold the lock.
func (g *guardian) signalAll(s syscall.Signal) {
	all := descendants() // before the first signal, so that processes which a handler starts do not get it
	oneByOne := len(g.spared) > 0 && len(all) > 0
	if !oneByOne {
		g.signal(s)
	}
	for _, p := range all {
		if (p.group != g.pid || oneByOne) && !p.nested && !isNamed(p.pid, g.spared) {
			_ = syscall.Kill(p.pid, s)
		}
	}
}

// ownProgram returns the oldest process that is not spared. Of equally old ones, a parent comes before its children.
func (g *guardian) ownProgram() int {
	if !isNamed(g.pid, g.spared) {
		return g.pid
	}
	oldest, since := g.pid, uint64(math.MaxUint64)
	for _, p := range descendants() {
		if at, err := strconv.ParseUint(beganAt(p.pid), 10, 64); err == nil && at < since && !p.nested && !isNamed(p.pid, g.spared) {
			oldest, since = p.pid, at
		}
	}
	return oldest
}
