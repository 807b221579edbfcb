package process

import (
	"path/filepath"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

var _ host.SurvivorWatcher = (*Launcher)(nil)

// Survives reports whether one of the processes that have survived SIGKILL still exists.
func (*Launcher) Survives(processes string) bool { return reaper.Survive(processes) }

// TrackIn notes in dir which processes the executors have that end with this program. It returns the processes of earlier runs.
func (l *Launcher) TrackIn(dir string) map[msg.ContainerID]string {
	l.mu.Lock()
	l.notes = dir
	l.mu.Unlock()
	orphans := map[msg.ContainerID]string{}
	for c, processes := range reaper.Orphans(dir) { // any order: it fills a map
		orphans[msg.ContainerID(c)] = processes
	}
	return orphans
}

// noteOf returns reaper.Command.Note for the commands of a container.
func (l *Launcher) noteOf(c msg.ContainerID) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.notes == "" {
		return ""
	}
	return filepath.Join(l.notes, string(c))
}

// noteSurvivors adds the surviving processes of an ended command to its last status. The agent may not get that status any more, so the
// end of the executor names them again. The caller must hold the lock.
func (x *executor) noteSurvivors(id msg.TaskID, processes string) {
	if processes == "" {
		return
	}
	found := x.traces[id]
	found.labels = append(found.labels, resource.Label{Key: taskmeta.SurvivorsLabel, Value: &processes})
	x.traces[id], x.survivors = found, strings.TrimSpace(x.survivors+" "+processes)
}

// Survivors names the processes of an insider's command that have survived SIGKILL.
func (in *insider) Survivors() string { return in.allSurvivors() }

func (x *executor) allSurvivors() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.survivors
}
