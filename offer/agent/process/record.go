package process

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// record has the settings of an insider, for the agent's next run. It is in the file recordFile of the container's directory. Like the command,
// it does not survive a reboot.
type record struct {
	Agent                                msg.Node
	Framework                            offer.FrameworkID
	Container                            msg.ContainerID
	Task                                 msg.TaskID // also the id of the executor
	Killing                              bool       // the framework can handle TASK_KILLING
	Recovery, Shutdown, KillGrace, Limit time.Duration
	Force                                offer.Time `json:",omitempty"` // when SIGKILL is due; 0: the task was not asked to end
	GraceAtLimit                         bool       `json:",omitempty"` // the task has taskmeta.GraceLabel
	Overdue                              bool       `json:",omitempty"` // it was asked to end because of Limit
	Sandbox                              string     `json:",omitempty"` // "": an older release has written the record
}

// task returns what the executor must know of its task.
func (r record) task() msg.TaskInfo {
	t := msg.TaskInfo{ID: r.Task, Kill: msg.KillPolicy{Grace: r.KillGrace}, MaxCompletion: r.Limit}
	if r.GraceAtLimit {
		t.Labels = []resource.Label{taskmeta.Mark(taskmeta.GraceLabel)}
	}
	return t
}

const recordFile = "executor"

// write overwrites the record with one system call, which works on a full disk, too. The rest of a longer earlier record stays.
func (l *Lasting) write(r record) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(l.dir(r.Container), recordFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.Write(text)
	return err
}

// readRecord returns false if the container's executor is a separate process.
func (l *Lasting) readRecord(c msg.ContainerID) (r record, ok bool) {
	f, err := os.Open(filepath.Join(l.dir(c), recordFile))
	if err != nil {
		return r, false
	}
	defer f.Close()
	err = json.NewDecoder(f).Decode(&r)
	return r, err == nil && r.Container == c
}

// maxSpare limits Launcher.spare.
const maxSpare = 256

// spareDir lets another container have the directory of c. The agent must have recorded the task's end. This saves the work of
// creating and removing the files.
func (l *Launcher) spareDir(c msg.ContainerID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.spare) < maxSpare {
		l.spare = append(l.spare, c)
	}
}

// makeDir gives a container its directory.
func (l *Launcher) makeDir(c msg.ContainerID) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.spare) > 0 {
		old := l.lasting.dir(l.spare[0])
		l.spare = slices.Delete(l.spare, 0, 1)
		if reaper.Clear(old) && os.Rename(old, l.lasting.dir(c)) == nil {
			return nil
		}
	}
	return os.MkdirAll(l.lasting.dir(c), 0o700)
}
