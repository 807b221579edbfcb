package process

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/task/mpi"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/task/sandbox"
)

// scriptDir is the directory in a sandbox for the script of a command.
const scriptDir = ".proffer-script"

// applySetup gives a task's command its directory, umask, signal and script. For MPI, a member takes its place.
func applySetup(c *reaper.Command, t *task) (err error) {
	c.WorkDir, c.Umask, c.Signal = t.setup.Dir, t.setup.Umask, t.setup.Signal
	if c.Signal != "" && !slices.Contains(taskmeta.Signals, c.Signal) {
		return fmt.Errorf("%w: this agent cannot send the signal %q; upgrade it", ErrCommand, c.Signal)
	}
	if c.WorkDir != "" {
		setVariable(c, "PWD", c.WorkDir)
	}
	if t.setup.Script {
		err = useScript(c, t)
	}
	if t.setup.MPI && err == nil {
		c.Program, c.Args, err = mpi.Member(c.Args)
		setVariable(c, mpi.SignalVariable, c.Signal)
	}
	return err
}

func useScript(c *reaper.Command, t *task) error {
	name := filepath.Join(scriptDir, filepath.Base(c.Program))
	if err := writeScript(c.Dir, name, t.info.Data); err != nil {
		return fmt.Errorf("%w: its script: %w", ErrCommand, err)
	}
	// The interpreter is started, and not the file, because the sandbox may be on a file system that forbids execution.
	c.Args = slices.Concat(interpreter(string(t.info.Data)), []string{filepath.Join(c.Dir, name)}, c.Args[1:])
	c.Program = c.Args[0]
	return nil
}

func setVariable(c *reaper.Command, name, value string) {
	c.Env = append(slices.DeleteFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, name+"=") }), name+"="+value)
}

func writeScript(dir, name string, text []byte) error {
	box, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer box.Close()
	if err := box.MkdirAll(filepath.Dir(name), sandbox.Private); err != nil {
		return err
	}
	return box.WriteFile(name, text, sandbox.Private)
}

// interpreter reads the line #! as Linux does: it names a program, and the rest is one argument.
func interpreter(script string) []string {
	line, _, _ := strings.Cut(script, "\n")
	line, named := strings.CutPrefix(line, "#!")
	line = strings.Trim(line, " \t")
	if !named {
		line = ""
	}
	if end := strings.IndexAny(line, " \t"); end > 0 {
		return []string{line[:end], strings.TrimLeft(line[end:], " \t")}
	}
	return []string{cmp.Or(line, "/bin/sh")}
}
