package process

import (
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/proffer-go/proffer/internal/task/builtin"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
)

// settingsVariable is the environment variable with the settings of an Executor. A LastingLauncher sets it.
const settingsVariable = "PROFFER_EXECUTOR"

// settings is the content of settingsVariable.
type settings struct {
	Command       bool // for one command task; else for groups
	Killing       bool // the framework can handle TASK_KILLING
	ShutdownGrace time.Duration
	Group         string // this and the next field are as in executor
	TaskEnv       []msg.EnvVar
	Env           []msg.EnvVar // this and the following fields are as in Options
	FixedEnv      []msg.EnvVar
	MaxFetch      int64
	SwitchUser    bool
	MinUID        int `json:",omitempty"`
	MaxOutput     int64
	Apptainer     []string
}

// Executor runs a command task, or task groups, in a program that a [LastingLauncher] has started for it ([Lasting.Arguments]):
//
//	e, err := process.NewExecutor()
//	…
//	err = mesosv1.RunExecutor(ctx, e)
//	e.Close()
type Executor struct{ *executor }

var _ framework.GroupHandler = Executor{}

// NewExecutor makes the executor that the environment of this program describes.
func NewExecutor() (Executor, error) {
	var s settings
	if err := json.Unmarshal([]byte(os.Getenv(settingsVariable)), &s); err != nil {
		return Executor{}, fmt.Errorf("process: cannot read the environment variable %s, which the agent's launcher sets: %w", settingsVariable, err)
	}
	l := &Launcher{opts: Options{Env: s.Env, FixedEnv: s.FixedEnv, MaxFetch: s.MaxFetch, SwitchUser: s.SwitchUser, MinUID: s.MinUID,
		MaxOutput: s.MaxOutput, Apptainer: s.Apptainer}}
	f := msg.FrameworkInfo{Capabilities: msg.Capabilities{TaskKillingState: s.Killing}}
	x := newExecutor(l, agent.Start{Command: s.Command, Framework: f, ShutdownGrace: s.ShutdownGrace}, os.Getenv("MESOS_DIRECTORY"))
	x.group, x.env = s.Group, s.TaskEnv
	return Executor{x}, nil
}

// Registered stores the framework whose tasks it runs.
func (e Executor) Registered(d framework.ExecutorDriver, i msg.ExecutorInfo, f msg.FrameworkInfo, a msg.AgentInfo) {
	e.start.Executor, e.start.Framework = i, f
	e.executor.Registered(d, i, f, a)
}

// End asks all tasks to end, waits for them, and then ends the session.
func (e Executor) End() { e.step((*builtin.Machine).Close) }

// Close ends all processes at once and waits for them. Call it after the session.
func (e Executor) Close() { e.kill() }
