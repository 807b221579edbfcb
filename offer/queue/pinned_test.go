package queue_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/golden"
	"github.com/proffer-go/proffer/internal/test/long"
)

const (
	// pinnedFile has a line for each history: its seed, its settings, and two letters for each Poll.
	pinnedFile      = "testdata/decisions.txt"
	pinnedHistories = 3150
)

// The queue decides as it did when the digests were written. If you mean to change decisions, run
//
//	go test ./offer/queue -v -run TestPinnedDecisions -update
//
// and say in the commit which decisions have changed, and why. The command prints the settings of these histories.
func TestPinnedDecisions(t *testing.T) {
	if golden.Update() {
		writePinned(t)
		return
	}
	lines := readPinned(t)
	require.Len(t, lines, pinnedHistories)
	for _, line := range long.OrFirst(t, 20, lines) {
		comparePinned(t, line)
	}
}

func readPinned(t *testing.T) []string {
	text, err := os.ReadFile(pinnedFile)
	require.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func comparePinned(t *testing.T, line string) {
	fields := strings.Fields(line)
	seed, err := strconv.ParseUint(fields[0], 10, 64)
	require.NoError(t, err)
	got, want := playRecording(t, seed, -1).digests, fields[2]
	if string(got) == want {
		return
	}
	same := 0
	for same < min(len(got), len(want)) && got[same] == want[same] {
		same++
	}
	log := playRecording(t, seed, same/2).log
	t.Fatalf("%s\nhistory %d (%s) differs first at call %d, which is the last line above.\n%s",
		strings.Join(log[max(len(log)-200, 0):], "\n"), seed, fields[1], len(log), golden.Advice)
}

func writePinned(t *testing.T) {
	old, _ := os.ReadFile(pinnedFile)
	before := strings.Split(string(old), "\n")
	var text strings.Builder
	for seed := range pinnedHistories {
		r := playRecording(t, uint64(seed), -1)
		line := fmt.Sprint(seed, " ", strings.Join(r.settings, ","), " ", string(r.digests))
		if seed < len(before) && strings.TrimSpace(before[seed]) != line {
			fmt.Println("changed:", seed, r.settings)
		}
		text.WriteString(line + "\n")
	}
	require.NoError(t, os.WriteFile(pinnedFile, []byte(text.String()), 0o644))
}
