package console

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
)

// The task of a function has a message, but no command. The page remembers it for longer than the master, which here knows no task.
func TestErrorOfAFunctionIsAsSecretAsOutput(t *testing.T) {
	onlyOwn := func(r master.Request) error {
		if r.User != r.Principal {
			return errors.New("not allowed")
		}
		return nil
	}
	page := embedBeside(t, startCluster(t, master.Config{}), Options{Authorize: onlyOwn})

	status := msg.TaskStatus{Task: "t", State: msg.TaskFailed, Message: "the disk is full"}
	failed := &master.TaskReport{ID: "t", Executor: "work", User: "ann", State: msg.TaskFailed, Forwarded: status}

	for principal, want := range map[string]string{"ann": status.Message, "eve": ""} {
		rows := []taskRow{newBooks(master.StateResult{}).taskRow(failed)}
		page.addPrivateParts(t.Context(), principal, rows)
		require.Equal(t, want, rows[0].Message, principal)
	}
}
