package command

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer/msg"
)

var killCommand = operatorCommand{name: "kill", args: "NAME", summary: "end a run",
	help: `Ends a run of proffer run or submit, with all its commands: those that run get SIGTERM and then SIGKILL, and those that wait never start.
NAME is a name or an id that proffer ps shows.`,
	flags: func(f *cli.Flags) func(*operator) error {
		anyFramework := f.Bool("framework", false, "also end a framework that proffer run did not start, with all its tasks; it cannot come back")
		index := indexFlag(f, "end only the command with this `INDEX`, of a submitted run")
		return func(o *operator) error {
			return o.withRun(o.Args[0], func(id string) error { return o.killRun(id, index()) }, func() error {
				return o.kill(o.Args[0], *anyFramework, index() != nil)
			})
		}
	}}.command()

func (o *operator) kill(name string, anyFramework, oneIndex bool) error {
	rows, err := o.tasksNamed(name)
	if err != nil {
		return err
	}
	found := findTasks(rows, name)
	switch {
	case len(found) == 0:
		return noSuchTask(name)
	case oneIndex:
		return fmt.Errorf("--index is for a run of proffer submit, and %q is none", name)
	case found[0].Ended:
		return fmt.Errorf("%q has ended already", name)
	case len(frameworksOf(found)) > 1:
		return ambiguous(o, name, taskHeader, frameworksOf(found))
	}
	t := found[0]
	if t.Run != "" && !anyFramework && !namesFramework(name, t) { // the run may have other commands
		if rows, err = o.tasks(msg.TaskFilter{Framework: t.Framework, Current: true}); err != nil {
			return err
		}
		found = slices.DeleteFunc(findTasks(rows, name), func(other taskRow) bool { return other.Framework != t.Framework })
	}
	whole := slices.DeleteFunc(rows, func(other taskRow) bool { return other.Framework != t.Framework || other.Ended })
	switch {
	case t.submitted && (!anyFramework || !namesFramework(name, t)):
		return fmt.Errorf("%q belongs to submitted runs; use: proffer kill [--index N] RUN, with a run that proffer ps shows", name)
	case t.Run == "" && !anyFramework:
		return fmt.Errorf("proffer run did not start %q; --framework ends the framework %q for good, with all its tasks", name, t.FrameworkName)
	case len(whole) > len(found) && !anyFramework:
		return fmt.Errorf("%q is only one command of the run %q, and kill would end all; for that, use: proffer kill %s", name, t.Run, t.short)
	}
	if err := o.change(msg.TeardownFramework{Framework: t.Framework}); err != nil {
		return err
	}
	_, err = fmt.Fprintln(o.Stdout, printable(fmt.Sprintf("killed %s (%s)", cmp.Or(t.Run, t.FrameworkName), t.short)))
	return err
}
