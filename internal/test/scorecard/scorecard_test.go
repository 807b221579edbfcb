package scorecard

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/golden"
	"github.com/proffer-go/proffer/internal/test/long"
)

const ownBaseline = "testdata/baseline.txt"

var (
	baselineFile = flag.String("baseline", ownBaseline, "the file to compare with")
	seed         = flag.Uint64("seed", 0, "draw other run times for the same workloads")
)

func TestScorecard(t *testing.T) {
	long.Only(t, "plays hundreds of workloads")
	if golden.Update() && *seed != 0 && *baselineFile == ownBaseline {
		t.Fatal("the project's baseline is for -seed 0; name another file with -baseline")
	}

	baseline := readBaseline(t)
	verdicts := map[string]verdict{}
	for _, e := range entries() {
		t.Run(e.name, func(t *testing.T) {
			figures := e.score(t)
			v, err := compare(baseline[e.name], figures)
			if err == nil {
				verdicts[e.name] = v
			}

			if golden.Update() {
				baseline[e.name] = figures
			} else if err != nil {
				t.Fatalf("%v; record it with -update", err)
			}

			e.report(t, v, figures)
		})
	}

	t.Log("compared with the baseline:\n" + summarize(verdicts))
	if golden.Update() {
		require.NoError(t, os.WriteFile(*baselineFile, []byte(baseline.format(entries())), 0o644))
	} else if t.Failed() {
		t.Log("If the losses are an intended trade-off, run this test with -update, and give the reason in the commit.")
	}
}

func readBaseline(t *testing.T) card {
	text, err := os.ReadFile(*baselineFile)
	if golden.Update() && errors.Is(err, fs.ErrNotExist) {
		return card{}
	}
	require.NoError(t, err)

	baseline, err := parseCard(string(text))
	require.NoError(t, err, "%s is damaged; restore it from git", *baselineFile)
	return baseline
}

// score plays all repeats of e.
func (e entry) score(t *testing.T) (figures row) {
	for repeat := range uint64(repeats) {
		r, err := e.play(*seed*repeats + repeat + 1)
		require.NoError(t, err, e.command())
		r.record(&figures)
	}
	return figures
}

func (e entry) report(t *testing.T, v verdict, figures row) {
	switch {
	case len(v.losses) > 0 && !golden.Update():
		t.Errorf("%v\n%v\n%v\nTo play it alone: %s", v, figures, e.workload(), e.command())
	case len(v.losses)+len(v.gains) > 0:
		t.Log(v)
	}
}

// command returns the shell command that plays only e.
func (e entry) command() string {
	pattern := "TestScorecard/^" + strings.ReplaceAll(e.name, "/", "$/^") + "$"
	command := fmt.Sprintf("PROFFER_TESTS=long go test ./internal/test/scorecard -v -run '%s'", pattern)
	if *baselineFile != ownBaseline {
		command += fmt.Sprintf(" -baseline %q", *baselineFile)
	}
	if *seed != 0 {
		command += fmt.Sprint(" -seed ", *seed)
	}
	return command
}
