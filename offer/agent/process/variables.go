package process

import (
	"context"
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

// ensureTemp creates a command's TMPDIR if this machine lacks it, or else removes the variable. The user has chosen that path, so a
// process of the user creates it.
func ensureTemp(ctx context.Context, c *reaper.Command) {
	dir := variable(*c, "TMPDIR")
	if !filepath.IsAbs(dir) {
		return
	}
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return
	}
	p, err := reaper.Start(reaper.Command{Program: "mkdir", Args: []string{"mkdir", "-p", "-m", "700", dir},
		Env: []string{"PATH=" + defaultPath},
		Dir: c.Dir, User: c.User, Name: c.Name, Group: c.Group}, nil, nil)
	if err == nil {
		defer context.AfterFunc(ctx, func() { p.Signal(true) })()
	}
	if err != nil || p.Wait().Status != 0 {
		c.Env = slices.DeleteFunc(c.Env, func(v string) bool { return strings.HasPrefix(v, "TMPDIR=") })
	}
}

// migWarning returns a line for the stderr of a command that has a MIG instance and another gpu, or "".
func migWarning(c reaper.Command) string {
	if devices := variable(c, "CUDA_VISIBLE_DEVICES"); !strings.Contains(devices, "MIG-") || !strings.Contains(devices, ",") {
		return ""
	}
	return "proffer: warning: the gpus of this command include MIG instances. With many drivers a process can use only one of them; " +
		"start one process for each, or ask for one gpu\n"
}
