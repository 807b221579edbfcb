//go:build unix

package process_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// program starts an executor that is a program, and waits until it has written the file ready.
func program(t *testing.T, line string) (l *process.Launcher, dir string, exit chan host.Exit) {
	t.Helper()
	dir, exit = t.TempDir(), make(chan host.Exit, 1)
	l = process.New(inproc.NewLive(inproc.Config{}), process.Options{ExecutorEnv: func(agent.Start) []msg.EnvVar { return nil }})
	t.Cleanup(func() { l.Close() })
	s := agent.Start{Container: "c", Directory: dir, Executor: msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: line, Shell: true}}}
	require.NoError(t, l.Start(s, func(e host.Exit) { exit <- e }))
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(dir, "ready"))
		return err == nil
	}, time.Minute, time.Millisecond)
	return l, dir, exit
}

// An executor that is asked to end may clean up.
func TestProgramEndsGently(t *testing.T) {
	l, dir, exit := program(t, "trap 'echo > clean; exit 3' TERM; echo > ready; while true; do sleep 0.01; done")
	l.Shutdown(t.Context())
	require.Equal(t, host.Exit{Status: 3 << 8, Message: "it exited with status 3"}, <-exit)
	require.FileExists(t, filepath.Join(dir, "clean"))
	err := l.Start(agent.Start{Container: "d", Directory: dir, Executor: msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: "true"}}}, nil)
	require.ErrorContains(t, err, "the agent is shutting down")
}

// One that does not listen is killed.
func TestProgramIsKilled(t *testing.T) {
	for name, kill := range map[string]func(*process.Launcher){
		"stop":  func(l *process.Launcher) { l.Stop("c") },
		"close": func(l *process.Launcher) { l.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			l, _, exit := program(t, "trap '' TERM; echo > ready; while true; do sleep 0.01; done")
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			l.Shutdown(ctx)
			require.Empty(t, exit)
			kill(l)
			require.Equal(t, host.Exit{Status: 9, Message: "it was ended by signal Killed"}, <-exit)
		})
	}
}

// As in Mesos, a fetched program needs no ./ before its name.
func TestProgramIsFoundInItsSandbox(t *testing.T) {
	l := process.New(inproc.NewLive(inproc.Config{}), process.Options{ExecutorEnv: func(agent.Start) []msg.EnvVar { return nil }})
	defer l.Close()
	dir, exit := t.TempDir(), make(chan host.Exit, 1)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "fetched"), []byte("#!/bin/sh\nexit 3"), 0o755))
	s := agent.Start{Container: "c", Directory: dir, Executor: msg.ExecutorInfo{ID: "e", Command: &msg.CommandInfo{Value: "fetched"}}}
	require.NoError(t, l.Start(s, func(e host.Exit) { exit <- e }))
	require.Equal(t, "it exited with status 3", (<-exit).Message)
}
