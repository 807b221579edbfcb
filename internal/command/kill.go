package command

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer/msg"
)

var killCommand = operatorCommand{name: "kill", args: "NAME", summary: "end a run",
	help: `Ends a run of proffer run, with all its commands: those that run get SIGTERM and then SIGKILL, and those that wait never start.
NAME is a name or an id that proffer ps shows.`,
	flags: func(f *cli.Flags) func(*operator) error {
		anyFramework := f.Bool("framework", false, "also end a framework that proffer run did not start, with all its tasks; it cannot come back")
		return func(o *operator) error { return o.kill(o.Args[0], *anyFramework) }
	}}.command()

func (o *operator) kill(name string, anyFramework bool) error {
	rows, err := o.tasksNamed(name)
	if err != nil {
		return err
	}
	found := findTasks(rows, name)
	switch {
	case len(found) == 0:
		return noSuchTask(name)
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
