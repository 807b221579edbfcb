package daemon_test

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// Every text of a task, a run or a framework is private, unless it is listed here. Keep docs/cluster/security.md in step.
var (
	// publicTexts are for everybody who may list tasks.
	publicTexts = []string{
		"task.ID", "task.Name", "task.Labels.Key", "task.Labels.Value", "task.Discovery", "task.Command.User",
		"task.Executor.ID", "task.Executor.Command.User",
		"run.Name", "run.Role",
		"framework.ID", "framework.Name", "framework.User", "framework.Roles", "framework.Hostname", "framework.WebUIURL",
		"framework.Labels.Key", "framework.Labels.Value", "framework.Constraints.Attributes.Name", "framework.Constraints.Attributes.Value",
	}

	// loggedTexts are names without which an operator cannot understand a failure, so a log may have them, too. The keys of maps
	// are roles. Of a URL, a log may have neither the login nor the query.
	loggedTexts = regexp.MustCompile(`\.(User|Env\.Name|URIs\.OutputFile|Dir|(Constraints|MinAllocatable)\.key) as |\.URIs\.Value as (a line|a word)`)
)

// The readers. All but the log are principals.
const (
	anonymous = ""
	owner     = "ann"
	otherUser = "bob"
	monitor   = "monitor"
	logReader = "the log"
)

// onlyOwnSandboxes are the weakest rules that protect a task. Beside the owner, only the monitor may view executors and follow events.
func onlyOwnSandboxes(r master.Request) error {
	followsEvents := r.Call == msg.SubscribeEvents{}
	viewsExecutor := r.Call == msg.GetExecutors{} && r.Framework != ""

	switch {
	case r.Principal == owner:
		return nil
	case r.Action == master.AccessSandbox:
		return errors.New("only the owner may")
	case (followsEvents || viewsExecutor) && r.Principal != monitor:
		return errors.New("only the owner and the monitor may")
	}
	return nil
}

// TestSecretsStayWithTheirOwner puts a marker into each text of a task, a task group, a run and a framework, in forms that make these run,
// fail or be refused. Then it looks for the markers in the logs of real daemons, and in the answers and events that others get.
// It finds the texts by reflection, and the routes in the source, so it also covers those that are added later.
func TestSecretsStayWithTheirOwner(t *testing.T) {
	long.Only(t, "it launches about 400 tasks")
	s := startSweep(t)

	stopEvents := s.followEvents(owner, monitor)
	s.launchMarkedTasks()
	s.submitMarkedRuns()
	s.leaveAgentInTrouble()
	s.subscribeMarkedFrameworks()

	for _, reader := range []string{anonymous, otherUser, monitor, owner} {
		s.readAllRoutes(reader)
	}
	stopEvents()

	shown := map[string]bool{}
	for _, reader := range []string{anonymous, otherUser, monitor, logReader} {
		for marked, places := range s.markersSeenBy(reader) {
			field := fieldOf(marked)

			switch {
			case reader != anonymous && slices.Contains(publicTexts, field):
				shown[field] = true
			case reader == monitor && strings.HasPrefix(field, "task.Executor.") && !slices.Contains(places, "events"):
			case reader == logReader && loggedTexts.MatchString(marked):
			default:
				t.Errorf("%q reads %s in %q", reader, marked, places)
			}
		}
	}
	assert.ElementsMatch(t, publicTexts, slices.Collect(maps.Keys(shown)), "a text that nobody else sees is not public")

	own := s.markersSeenBy(owner)
	for marked, places := range map[string][]string{
		"task.HealthCheck.CheckInfo.Command.Env.Value as a line": {"master GET_STATE", "master /state", "events"},
		"task.Container as a line":                               {"master GET_TASKS", "master /tasks", "events"},
		"task.Executor.Command.Value as a line":                  {"master GET_TASKS", "master /console/live?view=tasks", "events"},
		"group.Tasks.Command.Value as a line":                    {"master GET_TASKS", "master /console/live?view=tasks", "events"},
		"run.Command as a line":                                  {"master /runs/{id}", "master /console/live?view=tasks"},
		troubleMark:                                              {"master GET_AGENTS", "master SUBSCRIBE"},
	} {
		assert.Subset(t, own[marked], places, "the owner must see %s", marked)
	}
	assert.Empty(t, own[headerMark], "headers are in no answer")
}

// fieldOf returns the field of a marked text. The same lists apply to a task in a group.
func fieldOf(marked string) string {
	field, _, _ := strings.Cut(marked, " as ")
	return strings.NewReplacer("group.Tasks.", "task.", "group.", "task.").Replace(field)
}
