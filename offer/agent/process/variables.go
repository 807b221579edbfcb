package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/task/reaper"
)

func variable(c reaper.Command, name string) string {
	for _, v := range c.Env {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}

// The scripts of ensureTemp succeed if the user can use the directory $1. Nobody has chosen the name of a spare directory, so it must not
// be another user's.
const (
	makeTemp      = `mkdir -p -m 700 "$1" && test -w "$1" && test -x "$1"`
	makeSpareTemp = makeTemp + ` && test -O "$1" && test ! -h "$1"`
)

// ensureTemp creates a command's TMPDIR if this machine lacks it. The user has chosen that path, so a process of the user creates it.
// It is private, because its owner could replace the files of others. So other users with the same TMPDIR get a spare directory beside it.
// If that fails too, the variable is removed.
func ensureTemp(ctx context.Context, c *reaper.Command) {
	dir := variable(*c, "TMPDIR")
	if !filepath.IsAbs(dir) {
		return
	}
	const openToAll = 0o333
	if info, err := os.Stat(dir); err == nil && info.IsDir() && (c.User == nil || info.Mode()&openToAll == openToAll) {
		return
	}
	if succeedsAsUser(ctx, c, makeTemp, dir) {
		return
	}
	c.Env = slices.DeleteFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, "TMPDIR=") })
	if c.User == nil {
		return
	}
	if spare := fmt.Sprint(filepath.Clean(dir), "-", c.User.UID); succeedsAsUser(ctx, c, makeSpareTemp, spare) {
		setVariable(c, "TMPDIR", spare)
	}
}

// succeedsAsUser runs a script with one argument as the user of c.
func succeedsAsUser(ctx context.Context, c *reaper.Command, script, arg string) bool {
	p, err := reaper.Start(reaper.Command{Program: "/bin/sh", Args: []string{"sh", "-c", script, "sh", arg},
		Env: []string{"PATH=" + defaultPath}, Dir: c.Dir, User: c.User, Name: c.Name, Group: c.Group}, nil, nil)
	if err != nil {
		return false
	}
	defer context.AfterFunc(ctx, func() { p.Signal(true) })()
	return p.Wait() == reaper.Exit{}
}

// migWarning returns a line for the stderr of a command that has a MIG instance and another gpu, or "".
func migWarning(c reaper.Command) string {
	if devices := variable(c, "CUDA_VISIBLE_DEVICES"); !strings.Contains(devices, "MIG-") || !strings.Contains(devices, ",") {
		return ""
	}
	return "proffer: warning: the gpus of this command include MIG instances. With many drivers a process can use only one of them; " +
		"start one process for each, or ask for one gpu\n"
}
