package framework

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/offer/msg"
)

// A driver checks that each call can be encoded, whatever the transport is. Later, nobody could tell the caller. Texts for people are
// repaired first.

// sessionBytes is room in a message for what a session adds to a call, such as ids.
const sessionBytes = 64 << 10

// encodedSize returns an upper bound for the size of m on a link. The error wraps ErrTooLarge or ErrCall, and the error of the codec.
func encodedSize(m msg.Message) (int, error) {
	size, err := msg.CodecBounds{Bytes: msg.DefaultCodecBounds().Bytes - sessionBytes}.Check(m)
	switch {
	case errors.Is(err, msg.ErrMessageBound):
		return 0, fmt.Errorf("%w: %w", ErrTooLarge, err)
	case err != nil:
		return 0, fmt.Errorf("%w: %w", ErrCall, err)
	}
	return size, nil
}

// call queues m if it can be encoded.
func (q Queue) call(m msg.Message) error {
	if _, err := encodedSize(m); err != nil {
		return err
	}
	return q(msg.Call{Body: m})
}

// readable replaces invalid UTF-8 in a text for people.
func readable(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

// withReadableNames returns ops with readable names of tasks and executors. It does not change ops.
func withReadableNames(ops []msg.Operation) []msg.Operation {
	ops = slices.Clone(ops)
	for i, op := range ops {
		switch do := op.Do.(type) {
		case msg.LaunchTasks:
			ops[i].Do = msg.LaunchTasks{Tasks: readableTasks(do.Tasks)}
		case msg.LaunchGroup:
			do.Executor.Name, do.Tasks = readable(do.Executor.Name), readableTasks(do.Tasks)
			ops[i].Do = do
		}
	}
	return ops
}

func readableTasks(tasks []msg.TaskInfo) []msg.TaskInfo {
	unreadable := func(t msg.TaskInfo) bool {
		return !utf8.ValidString(t.Name) || t.Executor != nil && !utf8.ValidString(t.Executor.Name)
	}
	if !slices.ContainsFunc(tasks, unreadable) {
		return tasks
	}
	tasks = slices.Clone(tasks)
	for i := range tasks {
		t := &tasks[i]
		t.Name = readable(t.Name)
		if t.Executor != nil {
			t.Executor = new(*t.Executor)
			t.Executor.Name = readable(t.Executor.Name)
		}
	}
	return tasks
}
