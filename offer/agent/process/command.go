package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/internal/task/reaper"
	"github.com/proffer-go/proffer/internal/task/sandbox"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// defaultPath is the PATH of commands that do not set one.
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// launch prepares a task's sandbox and starts its command.
func (x *executor) launch(t *task) (process, error) {
	if err := builtin.CheckTask(t.info); err != nil {
		return nil, err
	}
	shared, err := x.l.imageOf(x.start.Executor.Container)
	if err != nil {
		return nil, err
	}
	if shared.name != "" {
		return nil, fmt.Errorf("%w: the default executor cannot have an image; name it in the container of each task", ErrCommand)
	}
	if t.image, err = x.l.imageOf(t.info.Container); err != nil {
		return nil, err
	}
	c, err := x.command(t, t.image.complete(*t.info.Command))
	if err != nil {
		return nil, err
	}
	if err := x.checksUsers(t.info); err != nil {
		return nil, err
	}
	volumes := t.info.Resources.Add(x.start.Executor.Resources)
	if err := errors.Join(ownVolumes(x.dir, volumes, c.User, !x.start.Command), x.furnish(t)); err != nil {
		return nil, fmt.Errorf("%w: its sandbox: %w", ErrCommand, err)
	}
	if err := applySetup(&c, t); err != nil {
		return nil, err
	}
	openPath(x.dir, c.User)
	if err := x.l.fetch(t.ctx, c, t.info.Command.URIs); err != nil {
		return nil, err
	}
	if t.image.name == "" {
		ensureTemp(t.ctx, &c)
	}
	if err := x.l.inImage(&c, t.image, t.info.Command.Env, volumes); err != nil {
		return nil, err
	}
	if t.setup.Attach != "" {
		return x.beginAttached(t, c)
	}
	if x.inside != nil {
		return x.inside.begin(t, c)
	}
	p, err := x.l.begin(t.ctx, c)
	return brief{p}, err
}

// begin starts a command whose output goes to files in its sandbox, unless ctx has ended.
func (l *Launcher) begin(ctx context.Context, c reaper.Command) (p *reaper.Process, err error) {
	err = l.withOutput(ctx, c, func(c reaper.Command, stdout, stderr *os.File) error {
		p, err = run(c, stdout, stderr)
		return err
	})
	return p, err
}

// withOutput creates the output files in a command's sandbox and calls start, unless ctx has ended.
func (l *Launcher) withOutput(ctx context.Context, c reaper.Command, start func(c reaper.Command, stdout, stderr *os.File) error) error {
	box, err := os.OpenRoot(c.Dir) // a Root, so that no link leads out of the sandbox
	if err != nil {
		return fmt.Errorf("%w: its sandbox: %w", ErrCommand, err)
	}
	defer box.Close()
	var out [2]*os.File
	for i, name := range []string{"stdout", "stderr"} {
		if out[i], err = box.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644); err != nil {
			return fmt.Errorf("%w: its sandbox: %w", ErrCommand, err)
		}
		defer out[i].Close()
	}
	_ = box.Chmod(".", sandbox.Private) // an error: the file system has no modes
	if err = own(box, c.User); err != nil {
		return fmt.Errorf("%w: its sandbox: %w", ErrCommand, err)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if warning := migWarning(c); warning != "" {
		_, _ = out[1].WriteString(warning) // an error: the disk is full
	}
	c.MaxOutput = l.opts.MaxOutput
	return start(c, out[0], out[1])
}

// run starts a command.
func run(c reaper.Command, stdout, stderr *os.File) (*reaper.Process, error) {
	p, err := reaper.Start(c, stdout, stderr)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCommand, err)
	}
	return p, nil
}

// directory returns a task's sandbox. For a command task it is the executor's; tasks of a group have directories in it.
func (x *executor) directory(id msg.TaskID) string {
	if x.start.Command {
		return x.dir
	}
	return filepath.Join(x.dir, sandbox.Tasks, string(id))
}

// furnish creates the sandbox of a task in a group, with the volumes of the executor's sandbox. An earlier task with the same id may have
// left links. They are not followed out of the sandbox.
func (x *executor) furnish(t *task) error {
	if x.start.Command {
		return nil
	}
	executors, err := os.OpenRoot(x.dir)
	if err != nil {
		return err
	}
	defer executors.Close()

	name, err := sandbox.MakeForTask(executors, string(t.info.ID))
	if err != nil {
		return err
	}

	if err := sandbox.WriteNote(sandbox.Note(x.dir, string(t.info.ID), sandbox.UserNote), sandbox.User(x.start.Framework, t.info.Command)); err != nil {
		return err
	}
	for _, dir := range []string{sandbox.Tasks, "."} { // the tasks may have different users
		_ = executors.Chmod(dir, sandbox.Passage) // an error: the file system has no modes
	}
	box, err := executors.OpenRoot(name)
	if err != nil {
		return err
	}
	defer box.Close()
	for r := range t.info.Resources.Add(x.start.Executor.Resources).All() {
		if r.Disk == nil || r.Disk.Persistence == nil || r.Disk.Volume == nil {
			continue
		}
		path := filepath.FromSlash(r.Disk.Volume.ContainerPath)
		if err := box.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := box.Symlink(filepath.Join(x.dir, path), path); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// command translates a command of t, or of one of its checks.
func (x *executor) command(t *task, i msg.CommandInfo) (reaper.Command, error) {
	i.User = cmp.Or(i.User, t.info.Command.User)
	i.Env = slices.Concat(t.info.Command.Env, i.Env)
	env := append(slices.Clone(x.env), msg.EnvVar{Name: "MESOS_TASK_ID", Value: string(t.info.ID)}, msg.EnvVar{Name: "MESOS_DIRECTORY", Value: t.dir})
	c, err := x.l.command(x.start, string(t.info.ID), t.dir, i, env)
	if x.start.Command { // a separate executor is not in the container's group then, so the command cannot inherit it
		c.Group = x.group
	}
	return c, err
}

// taskEnv returns the variables that tasks inherit from their executor, as in Mesos. They do not get its token: with it they could speak
// for other tasks.
func (l *Launcher) taskEnv(s agent.Start) []msg.EnvVar {
	env := []msg.EnvVar{{Name: "MESOS_SLAVE_ID", Value: string(s.AgentID)}, {Name: "MESOS_ALLOCATION_ROLE", Value: string(s.Role)}}
	if l.opts.ExecutorEnv == nil {
		return env
	}
	for _, v := range l.opts.ExecutorEnv(s) {
		if slices.Contains(inherited, v.Name) {
			env = append(env, v)
		}
		if v.Name == "MESOS_AGENT_ENDPOINT" {
			ip, _, _ := net.SplitHostPort(v.Value) // tasks share the network of the agent
			env = append(env, msg.EnvVar{Name: "MESOS_CONTAINER_IP", Value: ip}, msg.EnvVar{Name: "MESOS_SLAVE_PID", Value: "slave(1)@" + v.Value})
		}
	}
	return env
}

var inherited = []string{"MESOS_AGENT_ENDPOINT", "MESOS_CHECKPOINT", "MESOS_RECOVERY_TIMEOUT", "MESOS_SUBSCRIPTION_BACKOFF_MAX",
	"MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD"}

// command translates a command that runs in dir, for the executor of s. env has additional environment variables.
func (l *Launcher) command(s agent.Start, name, dir string, i msg.CommandInfo, env []msg.EnvVar) (reaper.Command, error) {
	c := reaper.Command{Program: i.Value, Args: i.Arguments, Dir: dir, Name: string(s.Framework.ID) + "/" + name,
		Group: l.opts.Limits.group(s.Container), Note: l.noteOf(s.Container)}

	i.Env = slices.Concat(env, l.opts.Env, i.Env, l.opts.FixedEnv)
	if err := builtin.CheckCommand(i); err != nil {
		return c, err
	}

	switch {
	case i.Shell:
		c.Program, c.Args = "/bin/sh", []string{"sh", "-c", i.Value}
	case len(i.Arguments) == 0:
		c.Args = []string{i.Value}
	}
	u, account, err := l.identify(i.User, s.Framework.User)
	if err != nil {
		return c, err
	}
	c.User = u
	values := map[string]string{
		"PATH":               defaultPath,
		"HOME":               account.HomeDir,
		"MESOS_SANDBOX":      dir,
		"MESOS_FRAMEWORK_ID": string(s.Framework.ID),
		"MESOS_EXECUTOR_ID":  string(s.Executor.ID),
	}
	if name := account.Username; name != "" {
		values["USER"], values["LOGNAME"] = name, name
	}
	for _, v := range i.Env {
		values[v.Name] = v.Value
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		c.Env = append(c.Env, name+"="+values[name])
	}
	return c, nil
}
