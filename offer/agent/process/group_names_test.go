//go:build unix

package process_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/system"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

func TestTasksOfAGroupShareNoSandbox(t *testing.T) {
	c := start(t, process.Options{})
	c.launch(shell("web", "sleep 100"), shell("log", "sleep 100"))
	c.until("web", msg.TaskRunning)

	c.launch(shell("Web", "true"), shell("other", "true"))
	if system.IgnoresCase(t) {
		require.Contains(t, c.until("Web", msg.TaskFailed).Message, `this disk does not tell "Web" from`)
	} else {
		c.until("Web", msg.TaskFinished)
	}
}
