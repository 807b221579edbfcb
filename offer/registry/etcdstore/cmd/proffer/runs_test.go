package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/transport/daemon"
)

// The leader's machine dies twice during a submitted run. Each command runs exactly once, and proffer wait follows the leaders.
func TestSubmittedRunsFailOver(t *testing.T) {
	m := startMasters(t, false, "--etcd-lease", "2")
	agent, err := daemon.StartAgent(t.Context(), daemon.AgentConfig{Masters: m.addresses, NoLimits: true,
		Worker: daemon.Worker{WorkDir: t.TempDir(), Resources: "cpus:3;mem:512;disk:100"}})
	require.NoError(t, err)
	defer agent.Stop(context.Background())
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	proffer := func(verb string, args ...string) (string, error) {
		c, told := exec.CommandContext(ctx, os.Args[0], append([]string{verb, "--master", strings.Join(m.addresses, ",")}, args...)...), &log{}
		c.Env, c.Stderr = append(os.Environ(), asProgram+"=1"), told
		if _, err := c.StdinPipe(); err != nil {
			return "", err
		}
		out, err := c.Output()
		if err != nil || strings.Contains(told.String(), "temporary") {
			err = fmt.Errorf("%s: %v: %s", verb, err, told)
		}
		return strings.TrimSpace(string(out)), err
	}
	const count = 90
	file := filepath.Join(t.TempDir(), "ran")
	ran := func() []string { text, _ := os.ReadFile(file); return strings.Fields(string(text)) }
	m.leader(t, 0)
	id, err := proffer("submit", "--array", fmt.Sprint("1-", count), "--env", "FILE="+file, "--", "sh", "-c", "echo $PROFFER_INDEX | tee -a $FILE; sleep 0.05")
	require.NoError(t, err)
	waited := make(chan error, 1)
	go func() { _, err := proffer("wait", id); waited <- err }()
	for _, after := range []int{10, 40} {
		require.Eventually(t, func() bool { return len(ran()) >= after }, 2*time.Minute, 5*time.Millisecond)
		leader, freed := m.watchLeader(t)
		m.programs[leader].kill()
		select {
		case <-freed:
		case <-ctx.Done():
		}
		m.start(t, leader)
		m.leader(t, leader)
	}
	require.NoError(t, <-waited)
	var want []string
	for i := range count {
		want = append(want, fmt.Sprint(i+1))
	}
	require.ElementsMatch(t, want, ran())
	out, err := proffer("logs", id)
	require.NoError(t, err)
	require.Equal(t, want, strings.Fields(out))
}
