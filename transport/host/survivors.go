package host

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// A SurvivorWatcher is a [Launcher] whose executors may leave processes behind that survive SIGKILL ([Exit.Survivors]).
type SurvivorWatcher interface {
	Launcher
	// Survives reports whether one of these processes still exists. They may be of an earlier run of the agent. It is called from any
	// goroutine.
	Survives(processes string) bool
}

// simulatedMachine is the Launcher of a simulation, which has no files and no real time.
type simulatedMachine interface {
	// SurvivorsFile returns the contents of survivorsFile, to read and to replace.
	SurvivorsFile() *[]byte
	// WhenGone calls f when these processes have ended.
	WhenGone(processes string, f func())
}

const (
	// survivorsFile is in the agent's directory while there are survivors. It is not in the checkpoint, which older releases must read.
	survivorsFile = "survivors.json"
	survivorsPoll = 500 * time.Millisecond
)

// survivorsPath returns the file of the survivors, or "" if the agent keeps nothing for its next run.
func (n *AgentNode) survivorsPath() string {
	if n.records == nil || n.workDir == "" || n.opts.hand {
		return ""
	}
	return filepath.Join(filepath.FromSlash(n.workDir), survivorsFile)
}

// loadSurvivors queues the survivors of the former run for the machine.
func (n *AgentNode) loadSurvivors() error {
	path := n.survivorsPath()
	text, err := os.ReadFile(path)
	if s, ok := n.launcher.(simulatedMachine); ok {
		path, text, err = survivorsFile, *s.SurvivorsFile(), nil
	}
	if path == "" || errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 { // a power failure may leave it empty
		return nil
	}
	var in msg.Input
	if err == nil {
		in, err = msg.UnmarshalInput(text)
	}
	if _, ok := in.(msg.RestoreSurvivors); !ok {
		return fmt.Errorf("host: cannot read %s; remove it if no process of an ended task is left: %v", path, err)
	}
	n.push(item{in: in})
	return nil
}

// watchSurvivors stores the machine's survivors, and watches the processes of new ones.
func (n *AgentNode) watchSurvivors() {
	all := msg.RestoreSurvivors{Survivors: n.machine.Survivors()}
	if err := n.saveSurvivors(all); err != nil { // the agent goes on, but its next run will not know them
		tell(n.node, Refused{Input: all, Err: err})
	}
	for _, s := range all.Survivors {
		if n.watched[s.Processes] {
			continue
		}
		n.watched[s.Processes] = true
		if m, ok := n.launcher.(simulatedMachine); ok {
			m.WhenGone(s.Processes, func() { n.reportGone(s.Processes) })
		} else {
			n.inBackground(func() { n.awaitGone(s.Processes) })
		}
	}
}

func (n *AgentNode) saveSurvivors(all msg.RestoreSurvivors) (err error) {
	if s, ok := n.launcher.(simulatedMachine); ok {
		*s.SurvivorsFile(), err = msg.MarshalInput(all)
		return err
	}
	path := n.survivorsPath()
	if path == "" {
		return nil
	}
	if len(all.Survivors) == 0 {
		return os.RemoveAll(path)
	}
	text, err := msg.MarshalInput(all)
	if err == nil {
		err = os.WriteFile(path+".new", text, 0o600) // it needs no sync, because no process survives the machine
	}
	if err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func (n *AgentNode) awaitGone(processes string) {
	w, ok := n.launcher.(SurvivorWatcher)
	for ok && w.Survives(processes) {
		select {
		case <-n.gone:
			return
		case <-time.After(survivorsPoll):
		}
	}
	n.reportGone(processes)
}

func (n *AgentNode) reportGone(processes string) {
	n.push(item{do: func() {
		delete(n.watched, processes)
		n.step(n.now, msg.SurvivorsGone{Processes: processes})
	}})
}
