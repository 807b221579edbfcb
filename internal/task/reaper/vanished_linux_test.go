package reaper_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/reaper"
)

// startTimeOf returns the start time of a process in clock ticks, or "".
func startTimeOf(process string) string {
	stat, _ := os.ReadFile("/proc/" + process + "/stat")
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 20 {
		return ""
	}
	return string(fields[19])
}

func TestOnlyACommandOfAnEarlierPIDNamespaceHasVanished(t *testing.T) {
	if began := startTimeOf("1"); began == "" || began == "0" {
		t.Skip("no command can be older than process 1")
	}

	for state, want := range map[string]bool{
		`{"Tried":true,"Process":7,"Began":"0"}`:                           true,
		`{"Tried":true,"Process":7,"Began":"0","Over":true}`:               false,
		`{"Tried":true,"Process":7,"Began":"` + startTimeOf("self") + `"}`: false, // its children may still run
		`{"Tried":true}`: false,
		``:               false,
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "state"), []byte(state), 0o600))
		require.Equal(t, want, reaper.Vanished(dir), state)
	}
}

// An agent in a new PID namespace can share its work directory with commands that still run in an older one.
func TestACommandWithAParentHasNotVanished(t *testing.T) {
	dir := t.TempDir()
	l := lasting(dir)
	p, err := reaper.StartLasting(shell(dir, "sleep 300"), l, nil, nil)
	require.NoError(t, err)
	defer func() {
		p.Signal(true)
		_, _ = p.Wait()
	}()

	file := filepath.Join(l.Dir, "state")
	state, err := os.ReadFile(file)
	require.NoError(t, err)
	state = regexp.MustCompile(`"Began":"\d*"`).ReplaceAll(state, []byte(`"Began":"0"`))
	require.NoError(t, os.WriteFile(file, state, 0o600))

	require.False(t, reaper.Vanished(l.Dir))
}
