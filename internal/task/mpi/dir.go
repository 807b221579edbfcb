//go:build unix

package mpi

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// launchDir is the directory with the files for mpiexec.
type launchDir struct {
	path string
	open []*os.File // paths in /proc lead to them
}

// makeDir makes the directory, with launchFile in it.
//
// On Linux it is in the sandbox, so that SIGKILL leaves nothing in TMPDIR. But others may have the right to read the sandbox. So
// launchFile is a link to a file without a name, which only the user's own processes can follow.
func (l launch) makeDir() (d launchDir, err error) {
	text, _ := json.Marshal(l) // texts always have a JSON
	sandbox := os.Getenv("MESOS_SANDBOX")
	if runtime.GOOS != "linux" || sandbox == "" {
		if d.path, err = os.MkdirTemp("", "proffer-mpi-"); err != nil {
			return d, err
		}
		return d, os.WriteFile(filepath.Join(d.path, launchFile), text, 0o600)
	}
	secret, err := os.CreateTemp("", "proffer-mpi-")
	if err != nil {
		return d, err
	}
	if err := os.Remove(secret.Name()); err != nil {
		return d, err
	}
	if _, err := secret.Write(text); err != nil {
		return d, err
	}
	d.path = filepath.Join(sandbox, ".proffer-mpi")
	err = errors.Join(os.Mkdir(d.path, 0o700), os.Symlink(d.keep(secret), filepath.Join(d.path, launchFile)))
	if err == nil && strings.ContainsAny(d.path, ": \t\n") { // mpiexec would split such a path
		var dir *os.File
		if dir, err = os.Open(d.path); err == nil {
			d.path = d.keep(dir)
		}
	}
	return d, err
}

// keep keeps a file open, and returns a path by which other processes reach it.
func (d *launchDir) keep(f *os.File) string {
	d.open = append(d.open, f)
	return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), f.Fd())
}

func (d launchDir) remove() {
	_ = dirs.RemoveAll(d.path) // an error: the rest goes with the sandbox
	for _, f := range d.open {
		f.Close()
	}
}
