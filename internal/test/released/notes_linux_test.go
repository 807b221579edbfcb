package released_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// docs/failures.md §8: by the notes of commit 8f45c7d, an agent finds a process that has outlasted a crash, and what its task holds.
func TestNotesOfProcessesOpen(t *testing.T) {
	ctx, dir := bounded(t), unpacked(t, "8f45c7d")+"/notes"
	orphan := exec.CommandContext(t.Context(), "sleep", "600")
	require.NoError(t, orphan.Start())
	t.Cleanup(func() { _ = orphan.Wait() }) // the end of the test has killed it
	words := func(file string) []string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return strings.Fields(string(text))
	}

	// The process of the sample is long gone, so the note gets the id, boot and start time of a living one.
	notes, _ := filepath.Glob(dir + "/processes/*")
	require.Len(t, notes, 1)
	require.Equal(t, []string{"30071;00000000-0000-0000-0000-000000000000;135869"}, words(notes[0]))
	pid := orphan.Process.Pid
	living := fmt.Sprintf(" %d;%s;%s ", pid, words("/proc/sys/kernel/random/boot_id")[0], words(fmt.Sprintf("/proc/%d/stat", pid))[21])
	require.NoError(t, os.WriteFile(notes[0], []byte(living), 0o600))

	cfg := agent.Config{Node: "node1", WorkDir: dir, Checkpoint: true,
		Info: msg.AgentInfo{Hostname: "node1", Resources: resource.MustParse("cpus:4")}}
	store, err := dirstore.Open(dir + "/checkpoint")
	require.NoError(t, err)
	t.Cleanup(func() { store.Close() })
	links := inproc.NewLive(inproc.Config{})
	a, err := host.OpenAgent(ctx, links, cfg, nil, host.WithCheckpoint(store), host.WithLauncher(process.New(links, process.Options{})))
	require.NoError(t, err)
	ended := make(chan error, 1)
	go func() { ended <- a.Run(t.Context()) }()
	t.Cleanup(func() {
		select {
		case <-ended:
		case <-ctx.Done():
		}
	})
	var found []msg.Survivor
	require.Eventually(t, func() bool {
		return a.Do(ctx, func(m *agent.Machine) { found = m.Survivors() }) == nil && len(found) > 0
	}, time.Minute, time.Millisecond)
	require.Len(t, found, 1)
	require.Equal(t, msg.TaskID("server"), found[0].Task.Info.ID)
	require.Equal(t, "cpus:2", found[0].Task.Info.Resources.String())
}
