package taskmeta

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// FunctionsAttribute says that an agent runs only the functions for which it has a FunctionAttribute. Other agents may run any.
const FunctionsAttribute = "proffer/functions"

const (
	functionPrefix = "proffer/function/"
	plainBytes     = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
	longestKey     = 64 // bytes in an attribute's name; a longer or unusual key is replaced by its hash
)

// FunctionAttribute returns the name of the attribute for a key of host.Executors. Each key needs a name of its own, because a
// constraint reads only the first attribute of a name.
func FunctionAttribute(key string) string {
	if len(key) <= longestKey && strings.Trim(key, plainBytes) == "" {
		return functionPrefix + key
	}

	sum := sha256.Sum256([]byte(key))
	return functionPrefix + "sha256/" + hex.EncodeToString(sum[:16])
}

// IsFunctionAttribute reports whether name is a result of FunctionAttribute.
func IsFunctionAttribute(name string) bool { return strings.HasPrefix(name, functionPrefix) }

// FunctionKeys returns the keys of host.Executors that can serve e, the preferred one first. It returns nil for a command task.
func FunctionKeys(e *msg.ExecutorInfo) []string {
	switch {
	case e == nil:
		return nil
	case e.Command != nil:
		return []string{e.Command.Value}
	case e.Name == "" || e.Name == string(e.ID):
		return []string{string(e.ID)}
	}
	return []string{e.Name, string(e.ID)}
}

// CommandsAttribute says that an agent with the FunctionsAttribute runs commands, too.
const CommandsAttribute = "proffer/commands"

// OnlyFunctions is in the message of a command that has not started, because its agent runs none.
const OnlyFunctions = "is a command, but this agent only runs Go functions"

// RunsNoCommands reports whether a task has failed for that reason.
func RunsNoCommands(s msg.TaskStatus) bool {
	return s.State == msg.TaskFailed && s.Reason == msg.ReasonContainerLaunchFailed && strings.Contains(s.Message, OnlyFunctions)
}
