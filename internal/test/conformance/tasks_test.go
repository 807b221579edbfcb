package conformance_test

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// serve returns a command that a test controls by files. It ignores SIGTERM, as a simulated one does. It ends at the latest with the test's
// directory, or after ten minutes.
func serve(dir string, id msg.TaskID) *msg.CommandInfo {
	return shell(dir, id, `trap '' TERM; : >"$FILES.ready"; n=0
		while [ -e "$FILES.ready" ] && [ $((n += 1)) -lt 3000 ]; do
			[ -e "$FILES.exit0" ] && exit 0
			[ -e "$FILES.exit1" ] && exit 1
			sleep 0.2
		done`)
}

// probe returns a check that passes until the task is made sick.
func probe(dir string, id msg.TaskID) msg.CheckInfo {
	return msg.CheckInfo{Command: shell(dir, id, `[ ! -e "$FILES.sick" ]`), Delay: time.Millisecond, Interval: time.Second, Timeout: time.Minute}
}

func shell(dir string, id msg.TaskID, line string) *msg.CommandInfo {
	return &msg.CommandInfo{Value: line, Shell: true, Env: []msg.EnvVar{{Name: "FILES", Value: filepath.Join(dir, string(id))}}}
}

// echo is an executor that runs as a function, and as a program.
type echo struct{ framework.NopExecutor }

func newEcho(host.StartInfo) framework.Executor { return echo{} }

func (echo) LaunchTask(d framework.ExecutorDriver, t msg.TaskInfo) {
	_ = d.SendStatus(msg.TaskStatus{Task: t.ID, State: msg.TaskRunning})
}

func (echo) KillTask(d framework.ExecutorDriver, id msg.TaskID, _ msg.KillPolicy) {
	_ = d.SendStatus(msg.TaskStatus{Task: id, State: msg.TaskKilled})
}

func (echo) FrameworkMessage(d framework.ExecutorDriver, data []byte) { _ = d.SendMessage(data) }

const echoName = "echo-executor"

var echoProgram, _ = os.Executable()

func echoInfo() msg.ExecutorInfo {
	return msg.ExecutorInfo{ID: "echo", ShutdownGrace: time.Minute, Command: &msg.CommandInfo{Value: echoProgram, Arguments: []string{echoName}}}
}

func TestMain(m *testing.M) {
	if os.Args[0] != echoName {
		m.Run()
	} else if err := mesosv1.RunExecutor(context.Background(), echo{}); err != nil {
		log.Fatal(err)
	}
}
