package offline

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// smallTrace is four jobs on 5 processors: one that runs, a large one that waits for it, a short one that may go before that,
// and a long one that may not. Fields: number, submitted, -, ran, processors, -, -, processors asked, time asked, -, -, user …
const smallTrace = `; MaxProcs: 5
1  0 -1 10 3 -1 -1 3 10 -1 1 1 1 -1 1 -1 -1 -1
2  1 -1  5 5 -1 -1 5  5 -1 1 1 1 -1 1 -1 -1 -1
3  2 -1  8 1 -1 -1 1  8 -1 1 2 1 -1 1 -1 -1 -1
4  3 -1 20 1 -1 -1 1 20 -1 1 2 1 -1 1 -1 -1 -1
5  4 -1 -1 1 -1 -1 1 20 -1 0 2 1 -1 1 -1 -1 -1
`

func TestJobs(t *testing.T) {
	file := filepath.Join(t.TempDir(), "trace.swf.gz")
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write([]byte(smallTrace))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	require.NoError(t, os.WriteFile(file, packed.Bytes(), 0o600))

	for behind, waits := range map[string][]float64{
		"wait":      {0, 9, 13, 12}, // 2 starts at 10, 3 and 4 at 15
		"estimates": {0, 9, 0, 12},  // 3 ends at 10
		"pass":      {0, 22, 0, 0},  // 4 ends at 23
	} {
		var out, errors bytes.Buffer
		require.Zero(t, run([]string{"jobs", "--json", "--behind", behind, file}, nil, &out, &errors), errors.String())
		var got struct {
			Jobs        int                `json:"jobs"`
			MeanWait    float64            `json:"mean_wait_s"`
			LongestWait float64            `json:"longest_wait_s"`
			Slowdown    float64            `json:"bounded_slowdown"`
			Utilisation float64            `json:"utilisation"`
			Roles       map[string]float64 `json:"roles"`
			Skipped     int                `json:"skipped"`
		}
		require.NoError(t, json.Unmarshal(out.Bytes(), &got))
		sum, longest := 0.0, 0.0
		for _, w := range waits {
			sum, longest = sum+w, max(longest, w)
		}
		require.Equal(t, 4, got.Jobs)
		require.Equal(t, 1, got.Skipped)
		require.InDelta(t, sum/4, got.MeanWait, 1e-9, behind)
		require.Equal(t, longest, got.LongestWait, behind)
		require.Equal(t, map[string]float64{"all": 1}, got.Roles)
	}
}

func TestJobsForPeople(t *testing.T) {
	var out, errors bytes.Buffer
	require.Zero(t, run([]string{"jobs", "-", "--roles", "user", "--agents=4"}, strings.NewReader(smallTrace), &out, &errors), errors.String())
	require.Equal(t, `jobs              4
mean wait         6 s (6s)
longest wait      22 s (22s)
bounded slowdown  1.4
utilisation       59.3 %
skipped           1, which never ran

role                 part of the cpu-seconds used
user-1                66.3 %
user-2                33.7 %
`, out.String())
}

func TestJobsMisused(t *testing.T) {
	for _, c := range []struct {
		args       []string
		trace, say string
	}{
		{[]string{"jobs"}, "", "proffer jobs: name one trace, not 0; - reads standard input\n"},
		{[]string{"jobs", "--behind", "x", "-"}, "", "proffer jobs: --behind \"x\": want wait, estimates or pass\n"},
		{[]string{"jobs", "--fill", "x", "-"}, "", "proffer jobs: --fill \"x\": want pack, spread or least-waste\n"},
		{[]string{"jobs", "-"}, "cpus\n1\n", "proffer jobs: the trace does not say which machines there are: name them with --machines FILE, or with --agents and --resources\n"},
		{[]string{"jobs", "-"}, "", "proffer jobs: the file has no job that ran: not a trace in the Standard Workload Format\n"},
		{[]string{"jobs", "-"}, "1 2 3\n", "proffer jobs: line 1: not a trace in the Standard Workload Format: the line has 3 numbers, but a job needs 18\n"},
		{[]string{"jobs", "-"}, strings.TrimPrefix(smallTrace, "; MaxProcs: 5\n"),
			"proffer jobs: 0 processors for 1 agents: the resources of an agent cannot be derived from the trace: set them with --resources, such as cpus:100\n"},
	} {
		var out, errors bytes.Buffer
		require.Equal(t, cli.ExitUsage, run(c.args, strings.NewReader(c.trace), &out, &errors))
		require.Equal(t, c.say, errors.String())
		require.Empty(t, out.String())
	}
}

func TestJobsWithStops(t *testing.T) {
	machines, page := filepath.Join(t.TempDir(), "machines.csv"), filepath.Join(t.TempDir(), "page.html")
	require.NoError(t, os.WriteFile(machines, []byte("name;cpus;gpus;rack\r\nm;4;1;r1\r\n"), 0o600))
	const jobs = "user,submitted,ran,cpus,gpus\nann,0,100,4,0.5\nbob,30,10,4,0\n"
	var out, errors bytes.Buffer
	require.Zero(t, run([]string{"jobs", "-", "--machines", machines, "--roles", "user", "--reclaim", "guarantees,priority", "--guarantee", "bob=cpus:4",
		"--half-life", "24h", "--fill", "least-waste", "--html", page}, strings.NewReader(jobs), &out, &errors), errors.String())
	require.Contains(t, out.String(), "stops             1\nlost work         120 cpu-seconds, 15 gpu-seconds\n")
	require.Contains(t, out.String(), "ann                   90.9 %")
	require.Contains(t, errors.String(), `machines.csv: ignored columns: "rack"`)
	written, err := os.ReadFile(page)
	require.NoError(t, err)
	for _, text := range []string{"120 cpu-seconds", "work was lost", "stopped for guarantees and priority", "half-life of 1 d"} {
		require.Contains(t, string(written), text)
	}
}

func TestJobsThatNeverEnd(t *testing.T) {
	var out, errors bytes.Buffer
	require.Zero(t, run([]string{"jobs", "-", "--resources", "cpus:4;gpus:1", "--html", filepath.Join(t.TempDir(), "page.html")},
		strings.NewReader("cpus,gpus\n1,0.5\n1,0.75\n1,0.25\n"), &out, &errors), errors.String())
	require.Equal(t, `jobs              2, which never end
dropped           1, which did not fit
cpus allocated    50.0 %
gpus allocated    75.00 %
at 100 % load     50.00 % of the gpus
`, out.String())
}

// The sacct line of the help is that of the manual. The file is what Slurm printed for it.
func TestJobsOfSlurm(t *testing.T) {
	const file = "../../../offer/queue/workload/testdata/sacct.txt"
	printed, err := os.ReadFile(file)
	require.NoError(t, err)
	manual, err := os.ReadFile("../../../docs/queue/replay.md")
	require.NoError(t, err)
	header, _, _ := strings.Cut(string(printed), "\n")
	for _, text := range []string{jobsUsage, string(manual)} {
		require.Contains(t, text, "--format "+strings.ReplaceAll(header, "|", ",")+" ")
	}

	var out, errors bytes.Buffer
	page := filepath.Join(t.TempDir(), "page.html")
	require.Zero(t, run([]string{"jobs", file, "--agents", "3", "--resources", "cpus:8;mem:32000;gpus:4", "--roles", "account", "--html", page}, nil, &out, &errors))
	require.Contains(t, out.String(), "jobs              13\n")
	require.Contains(t, out.String(), "physics               68.9 %")
	written, err := os.ReadFile(page)
	require.NoError(t, err)
	for _, text := range []string{"24 processors and 12 GPUs", "GPUs in use", "GPUs that waiting jobs need"} {
		require.Contains(t, string(written), text)
	}

	require.Zero(t, run([]string{"jobs", file, "--resources", "cpus:64;mem:64000"}, nil, &out, &errors))
	require.Contains(t, errors.String(), "no machine has gpus, so 3 of 13 jobs cannot start")
}
