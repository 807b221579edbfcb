//go:build unix

package command

import (
	"encoding/json"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Past use survives the master, and a master without a half-life leaves it alone.
func TestPastUseSurvivesARestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var local *server
	s := submitter{t: t}
	start := func(flags ...string) {
		local = startLocal(t, append(flags, "--work-dir", dir)...)
		s.flags = []string{"--master", local.master}
		s.do("ps --all") // it waits until the store is read
	}
	past := func() float64 {
		var rows []roleRow
		require.NoError(t, json.Unmarshal([]byte(s.do("roles --json")), &rows))
		require.Len(t, rows, 1)
		return rows[0].PastShare
	}
	start("--half-life", "1h")
	s.do("weight lab 2") // so that the role is always listed
	s.do("run --role lab --cpus 4", "sleep 0.2")
	before := past()
	require.Positive(t, before)
	require.Contains(t, s.do("roles"), " PAST_SHARE")
	local.end(t, syscall.SIGTERM)

	start()
	require.Zero(t, past())
	local.end(t, syscall.SIGTERM)

	start("--half-life", "1h")
	s.await("roles", " PAST_SHARE")
	require.Greater(t, past(), before*0.9)
	local.end(t, syscall.SIGTERM)

	for _, flags := range [][]string{{"--half-life", "-1h"}, {"--half-life", "1h", "--offer-rules", "mesos"}} {
		var told sharedBuffer
		require.Equal(t, 2, run(append([]string{"local"}, flags...), nil, &told, &told))
		require.Contains(t, told.String(), "--half-life")
	}
}
