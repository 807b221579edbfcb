package taskmeta

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
)

// Options are the parts of a Setup that concern signals and the terminal.
type Options struct {
	// Signal is sent to the user's own program in place of SIGTERM, such as "USR1". "": all processes get SIGTERM.
	Signal string `json:"signal,omitempty"`
	// Attach is the digest of a secret. The command starts when a client has connected with that secret; see package attach.
	Attach string `json:"attach,omitempty"`
}

// Signals are the values of Options.Signal.
var Signals = []string{"HUP", "INT", "QUIT", "TERM", "USR1", "USR2"}

// optionsVariable holds the text for the shell, so that lists of tasks show the user's command.
const optionsVariable = "PROFFER_SETUP"

// markUnstarted tells the agent that the command has not started.
const markUnstarted = `trap ': >"$MESOS_SANDBOX/` + UnstartedFile + `"' EXIT` + "\n"

var optionsWrapper = []string{"/bin/sh", "-c", `eval "$` + optionsVariable + `"`}

// script returns the text for the shell. Its first line is a comment with the Setup.
func (s Setup) script() string {
	text, _ := json.Marshal(s) // texts always have a JSON, in one line
	return "#" + string(text) + "\n" + markUnstarted + `echo "this agent is too old for one of the flags of this command; upgrade it" >&2; exit 127`
}

// unwrapOptions undoes Wrap. If a later release has added a field, it leaves the command to the shell.
func unwrapOptions(c *msg.CommandInfo) (*msg.CommandInfo, Setup) {
	at := slices.IndexFunc(c.Env, func(v msg.EnvVar) bool { return v.Name == optionsVariable })
	if at < 0 {
		return c, Setup{}
	}
	var s Setup
	d := json.NewDecoder(strings.NewReader(strings.TrimPrefix(c.Env[at].Value, "#")))
	d.DisallowUnknownFields()
	if err := d.Decode(&s); err != nil {
		return c, Setup{}
	}
	inner, args := *c, c.Arguments[len(optionsWrapper):]
	inner.Value, inner.Arguments, inner.Env = args[0], args, slices.Concat(c.Env[:at], c.Env[at+1:])
	return &inner, s
}
