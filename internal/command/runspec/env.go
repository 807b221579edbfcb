package runspec

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/jobs/runner"
	"github.com/proffer-go/proffer/internal/task/taskenv"
)

// ownVariables returns the variables of --env-all.
func ownVariables(c *cli.Call) (all []runner.Pair) {
	for _, entry := range os.Environ() {
		switch name, value, _ := strings.Cut(entry, "="); {
		case !taskenv.Travels(name):
		case !utf8.ValidString(entry):
			c.Tell(fmt.Sprintf("warning: --env-all leaves out %q, because it is not UTF-8", name))
		default:
			all = append(all, runner.Pair{Name: name, Value: value})
		}
	}
	return all
}

// forImage removes the variables of --env-all that would name files which an image does not have.
func forImage(all []runner.Pair) []runner.Pair {
	return slices.DeleteFunc(all, func(v runner.Pair) bool { return !taskenv.TravelsIntoImage(v.Name) })
}

// readVariables adds the variables of --env to all. Its errors show no value, because values may be secret.
func readVariables(all []runner.Pair, texts []string) ([]runner.Pair, error) {
	for _, text := range texts {
		name, value, set := strings.Cut(text, "=")
		if !set {
			value, set = os.LookupEnv(name)
		}
		switch {
		case name == "":
			return nil, errors.New("--env: want NAME=VALUE, or NAME to pass on your own variable")
		case !set:
			return nil, fmt.Errorf("--env %q: you have no such variable to pass on; export it, or write NAME=VALUE", name)
		case !utf8.ValidString(name + "=" + value):
			return nil, fmt.Errorf("--env %q: the variable is not UTF-8, and the HTTP API needs UTF-8", name)
		}
		all = append(slices.DeleteFunc(all, func(v runner.Pair) bool { return v.Name == name }), runner.Pair{Name: name, Value: value})
	}
	return all, nil
}
