package offline

import (
	"bytes"
	"context"
	"flag"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/inproc/simulate"
)

// soaked runs proffer soak.
func soaked(ctx context.Context, args ...string) (status int, out, errs string) {
	var stdout, stderr bytes.Buffer
	status = runUntil(ctx, append([]string{"soak"}, args...), nil, &stdout, &stderr)
	return status, stdout.String(), stderr.String()
}

// A soak ends with one line of figures, alike for equal seeds whatever runs beside.
//
// docs/failures.md §1
func TestSoakFigures(t *testing.T) {
	long.Only(t, "runs a soak")
	args := []string{"--seed", "3", "--seeds", "2", "--simulated", "3m", "--jobs"}
	status, one, _ := soaked(t.Context(), append(args, "1")...)
	require.Equal(t, cli.ExitOK, status)
	require.Regexp(t, `^soak: seeds 2 from 3, steps \d+, simulated 44m0s, faults \d+ \(.*\), tasks \d+ finished of \d+, operations \d+ ended of \d+, orders \d+ done of \d+, invariants checked \d+, violations 0\n$`, one)
	_, two, _ := soaked(t.Context(), append(args, "2")...)
	require.Equal(t, one, two)
}

// A trace has the plan, and everything that happens in the order of time.
//
// docs/failures.md §1
func TestSoakTrace(t *testing.T) {
	_, out, _ := soaked(t.Context(), "--seed", "3", "--seeds", "1", "--simulated", "2m", "--trace", "--agents", "1", "--frameworks", "1")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	require.Contains(t, lines[0], "seed 3: 2m0s, then 16m0s of quiet; 3 masters, 1 agents, 1 frameworks")
	require.Contains(t, out, "faults heal; quiet begins")
	require.Contains(t, out, "agent-1: sends RegisterAgent to master-1")
	require.Contains(t, lines[len(lines)-1], "soak: seeds 1 from 3")
}

// With --first nothing is begun after a seed that failed.
//
// docs/failures.md §1
func TestSoakFirst(t *testing.T) {
	s := &soak{soakOptions: soakOptions{first: true}}
	s.sum.Faults = map[inproc.Kind]int{}
	_, more := s.draw(t.Context())
	require.True(t, more)
	s.add(simulate.Report{Violation: &simulate.Violation{}}, true)
	_, more = s.draw(t.Context())
	require.False(t, more)
}

// An interrupt ends a soak with its figures.
//
// docs/failures.md §1
func TestSoakInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	status, out, _ := soaked(ctx)
	require.Equal(t, cli.ExitOK, status)
	require.Contains(t, out, "soak: seeds 0 from 1, steps 0, simulated 0s, faults 0, tasks 0 finished of 0")
	status, out, _ = soaked(t.Context(), "--duration", "50ms")
	require.Equal(t, cli.ExitOK, status)
	require.Contains(t, out, "violations 0")
}

// Bad flags get one line and status 2.
//
// docs/failures.md §1
func TestSoakFlags(t *testing.T) {
	for args, what := range map[string]string{
		"--trace":          "--trace is for one seed",
		"--jobs 0":         "must be at least 1",
		"--seeds -1":       "must not be negative",
		"--kinds melt":     `unknown kind "melt"`,
		"--sed 1":          "flag provided but not defined",
		"more":             `unexpected argument "more"`,
		"--simulated -1m":  "must be positive",
		"--seed -3":        "invalid value",
		"--check-every 0":  "must be at least 1",
		"--duration never": "invalid value",

		"--agents 10001":     "--agents 10001: want at most 10000",
		"--frameworks 10001": "want at most 10000",
		"--masters 10001":    "want at most 10000",
		"--faults 1000001":   "want at most 1000000",
		"--work 1000001":     "want at most 1000000",
		"--pauses 1000001":   "want at most 1000000",
	} {
		status, out, errs := soaked(t.Context(), strings.Fields(args)...)
		require.Equal(t, cli.ExitUsage, status, args)
		require.Empty(t, out)
		require.Contains(t, errs, what)
		require.Equal(t, 1, strings.Count(errs, "\n"), errs)
	}
	status, out, errs := soaked(t.Context(), "-h")
	require.Equal(t, cli.ExitOK, status)
	require.Contains(t, out, "usage: proffer soak")
	require.Empty(t, errs)
}

// With few seeds, little work and few faults, these need little memory.
func TestSoakAcceptsManyJobsAndYears(t *testing.T) {
	var o soakOptions
	f := &cli.Flags{FlagSet: flag.NewFlagSet("", flag.ContinueOnError)}
	check, _ := o.flags(f)
	require.NoError(t, f.Parse(strings.Fields("--seeds 2 --work 10 --faults 10 --jobs 20000 --simulated 9000h")))
	require.NoError(t, check(nil))
}

// The command that repeats a seed names what decides its plan, and nothing else.
//
// docs/failures.md §1
func TestSoakRepeat(t *testing.T) {
	var o soakOptions
	f := &cli.Flags{FlagSet: flag.NewFlagSet("", flag.ContinueOnError)}
	check, _ := o.flags(f)
	require.NoError(t, f.Parse([]string{"--seed", "9", "--agents", "5", "--kinds", "cut,stall", "--jobs", "1", "--faults", "-1", "--pauses", "4"}))
	require.NoError(t, check(nil))
	require.Equal(t, " --agents 5 --faults -1 --pauses 4 --kinds cut,stall", (&soak{soakOptions: o}).repeat())
}
