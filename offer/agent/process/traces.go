package process

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/cgroup"
	"github.com/proffer-go/proffer/internal/task/output"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// traces is what an ended command has left behind, and adds to its last status.
type traces struct {
	labels []resource.Label
	remark string
	excess cgroup.Excess
}

func readTraces(t *task, exit reaper.Exit, hadImage bool) (found traces) {
	found.excess = notedExcess(t.proc)
	if t.dir == "" { // an older release has started it
		return found
	}
	if taskmeta.IsBrief(t.info) {
		found.labels = emptyFiles(t.dir)
	}
	if p, ok := t.proc.(interface{ Used() reaper.Used }); ok && p.Used() != (reaper.Used{}) {
		found.labels = append(found.labels, taskmeta.Used(p.Used()).Label())
	}
	if lostOutput(t.dir, found.labels) {
		found.labels = append(found.labels, resource.Label{Key: taskmeta.LostOutputLabel})
	}
	if exit.Status <= 0 {
		return found
	}
	if hadImage && exit.Status == 255 { // Apptainer has failed, unless the command itself has this status
		if cause, ok := strings.CutPrefix(firstError(t.dir), "FATAL:"); ok {
			found.remark = ": Apptainer: " + strings.TrimSpace(cause)
		}
	}
	if _, err := os.Lstat(filepath.Join(t.dir, taskmeta.UnstartedFile)); err == nil {
		found.labels = append(found.labels, resource.Label{Key: taskmeta.UnstartedLabel})
		if cause := firstError(t.dir); cause != "" {
			found.remark = ": " + cause
		}
	}
	return found
}

func (t traces) addTo(s *msg.TaskStatus) {
	s.Labels = slices.Concat(s.Labels, t.labels)
	s.Message += t.remark
}

// emptyFiles returns a taskmeta.EmptyLabel for each output file in dir that is empty, and was never full.
func emptyFiles(dir string) (labels []resource.Label) {
	for _, name := range []string{"stdout", "stderr"} {
		file := filepath.Join(dir, name)
		if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > 0 {
			continue
		}
		if _, err := os.Lstat(file + ".1"); errors.Is(err, fs.ErrNotExist) {
			labels = append(labels, resource.Label{Key: taskmeta.EmptyLabel, Value: &name})
		}
	}
	return labels
}

// lostOutput reports whether some output could not be stored in a sandbox. It skips the files that the labels call empty.
func lostOutput(dir string, labels []resource.Label) bool {
	open := func(name string) (*os.File, error) { return openInSandbox(dir, name) }
	return slices.ContainsFunc([]string{"stdout", "stderr"}, func(name string) bool {
		return !taskmeta.IsEmpty(msg.TaskStatus{Labels: labels}, name) && output.HasDropped(open, name)
	})
}

// openInSandbox opens a file for reading. The task may have replaced it with a link or a pipe.
func openInSandbox(dir, name string) (*os.File, error) {
	box, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer box.Close()
	return box.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// firstError returns the first line of the file stderr in a sandbox.
func firstError(dir string) string {
	f, err := openInSandbox(dir, "stderr")
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.NewSectionReader(f, 0, 500)) // a pipe has no sections
	line, _, _ := strings.Cut(string(text), "\n")
	return line
}
