package workload_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/workload"
	"github.com/proffer-go/proffer/resource"
)

func read(t *testing.T, text string) *workload.Trace {
	t.Helper()
	trace, err := workload.Read(strings.NewReader(text))
	require.NoError(t, err, text)
	return trace
}

func TestPartsAreOneJob(t *testing.T) {
	line := func(number, submitted, ran, status int) string {
		return fmt.Sprintf("%d %d 0 %d 4 -1 -1 4 100 -1 %d 1 1 -1 1 -1 -1 -1\n", number, submitted, ran, status)
	}
	other := line(2, 5, 7, 0)
	want := read(t, line(1, 5, 100, 1)+other)
	for name, text := range map[string]string{
		"whole and parts":    line(1, 5, 100, 1) + line(1, 5, 60, 2) + line(1, -1, 40, 3) + other,
		"parts and whole":    line(1, 5, 60, 2) + line(1, -1, 40, 4) + other + line(1, 5, 100, 0),
		"only parts":         line(1, 5, 50, 2) + other + line(1, -1, 10, 2) + line(1, 80, 40, 3),
		"whole without time": line(1, 5, -1, 1) + line(1, 5, 60, 2) + line(1, -1, 40, 3) + other,
		"cancelled later":    line(1, 5, 100, 5) + other,
	} {
		require.Equal(t, want, read(t, text), name)
	}
	require.Equal(t, 2, read(t, line(1, 0, 0, 5)+line(3, 0, -1, 5)+other).Skipped, "cancelled before the start")
}

const tidy = `name,role,submitted,ran,cpus,mem,gpus,models
a,team_a,0,5400,1.5,4096,0.25,T4|A10
b,b,90,60,1200,512,2,
`

func TestUTF16WithoutAMarkGetsAdvice(t *testing.T) {
	_, err := workload.Read(strings.NewReader("1\x00 \x000\x00\n\x00"))
	require.ErrorContains(t, err, "save the text as UTF-8")
}

func TestCSVAsPeopleSaveIt(t *testing.T) {
	want := read(t, tidy)
	require.Equal(t, workload.Job{Number: 1, Ran: 90 * time.Minute, Count: 1, User: -1, Group: -1, Queue: -1, Details: &workload.Details{
		Name: "a", Role: "team_a", Needs: resource.MustParse("cpus:1.5;mem:4096"), GPUShare: 0.25, Models: []string{"T4", "A10"}}}, want.Jobs[0])
	wide := []byte{0xff, 0xfe}
	for _, c := range utf16.Encode([]rune(strings.ReplaceAll(tidy, ",", "\t"))) {
		wide = append(wide, byte(c), byte(c>>8))
	}
	for name, text := range map[string]string{
		"windows":    "\ufeff" + strings.ReplaceAll(tidy, "\n", "\r\n"),
		"old mac":    strings.ReplaceAll(tidy, "\n", "\r"),
		"utf-16":     string(wide),
		"semicolons": "sep=;\n" + strings.NewReplacer(",", ";", ".", ",", "1200", "1.200").Replace(tidy),
		"decorated":  "Jobs of May,,,\n\n" + tidy + ",,,,,,,\n# the end\nTotal,,,5460,1201.5,4608,2.25,\n",
		"spaces":     strings.ReplaceAll(tidy, ",", " , "),
		"units": `Job ID,Team,Submit Time,Run Time (min),CPUs,Memory [GiB],GPUs,GPU model,Comment
a,team a,2024-05-31 13:00:00,1:30:00,1.5,4,.25,"t4, a10","two
lines"
b,b,2024-05-31T15:01:30+02:00,1,"1,200",512M,2.0`,
		"start and end": "name|role|start|end|cpus|mem|gpus|models\na|team_a|1717160400|1717165800|1.5|4G|0.25|T4;A10\nb|b|1717160490|1717160550|1200|512|2|\n",
	} {
		require.Equal(t, want.Jobs, read(t, text).Jobs, name)
	}
	require.Equal(t, []string{`ignored columns: "cpu_milli"`}, read(t, "cpu_milli,gpus\n1000,1\n").Notes)
	require.Equal(t, []string{"cpus has no value in line 3, and counts as 0 there", `line 3: role "A" is not the same as "a"`,
		"skipped line 3: a job needs resources and times"}, read(t, "role,cpus\na,1\nA,n/a\n").Notes)
}

func TestUnclearCSVIsRefused(t *testing.T) {
	for text, say := range map[string]string{
		"a,1,2\n":                                   "no header",
		"name,cpus\n":                               "no job",
		"cpus,cores\n1,1\n":                         `line 1: the columns "cpus" and "cores" both mean cpus`,
		"name,cpus\n\nx,many\n":                     `line 3: cpus is "many": write a number`,
		"name,cpus\nx,-1\n":                         "negative",
		"name,cpus\nx,1,5\n":                        "line 2: it has 3 cells",
		"name,cpus,mem\nx,1\n":                      `ends before the column "mem"`,
		"name;cpus\nx;1,500\n":                      "thousands or decimals",
		"name;cpus\nx;1,5\ny;1.5\n":                 "another decimal mark",
		"name,cpus\n\"x,1\n":                        "line 2",
		"gpus,cpus\n1.5,1\n":                        "whole devices, or a share",
		"cpus,count\n1,1.5\n":                       "whole number",
		"cpus,ran\n1,10:30\n":                       "1:30:00",
		"cpus,ran\n1,1e12\n":                        "the maximum",
		"cpus,submitted\n1,01/02/2024\n":            "year first",
		"cpus,submitted\n1,5\n1,2024-01-02\n":       "some are not",
		"cpus,submitted\n1,2024-01-02\n1,5\n":       "some are not",
		"cpus,start,end\n1,2024-01-02,2024-01-01\n": "before the start",
		"cpus,submitted\n1,45415.375\n":             "submitted (days)",
		"PK\x03\x04":                                "save it as CSV",
	} {
		_, err := workload.Read(strings.NewReader(text))
		require.ErrorIs(t, err, workload.ErrTrace, text)
		require.ErrorContains(t, err, say, text)
	}
	_, _, err := workload.ReadMachines(strings.NewReader("name,cpus\nm,1\nm,2\n"))
	require.ErrorContains(t, err, "line 2 has this name, too")
}

func TestListOfHostsNeedsACount(t *testing.T) {
	for _, name := range []string{"node[01-40]", "gpu[1,3]", "r[1-2]n[01-04,07]", "node{01..40}", "node[01:40].lab"} {
		for _, file := range []string{"name,cpus\n\"NAME\",4\n", "name,cpus,count\n\"NAME\",4,\n"} {
			_, _, err := workload.ReadMachines(strings.NewReader(strings.Replace(file, "NAME", name, 1)))
			require.ErrorContains(t, err, "column count", name)
		}
	}

	machines, _, err := workload.ReadMachines(strings.NewReader("name,cpus,count\nnode[01-40],4,40\nnode[7],4,\n[::1],4,\n"))
	require.NoError(t, err)
	require.Len(t, machines, 42)
}

func TestStoppedWorkIsLost(t *testing.T) {
	trace := read(t, "submitted,ran,cpus,gpus,priority\n0,100,4,1,0\n30,10,4,0,1\n")
	for minRun, lost := range map[time.Duration]float64{0: 30, 45 * time.Second: 45} {
		got, err := workload.Replay(t.Context(), trace, workload.Options{Resources: resource.MustParse("cpus:4;gpus:1"),
			Queue: queue.Config{Reclaim: queue.ForPriority, MinRun: minRun}})
		require.NoError(t, err)
		require.Equal(t, []float64{2, 1, 4 * lost, lost, lost + 10}, []float64{float64(got.Jobs), float64(got.Stops), got.LostCPUSeconds, got.LostGPUSeconds, got.LongestWait})
		require.InDelta(t, 110/(110+lost), got.Utilisation, 1e-9)
	}
}

// Two roles do not take turns on the odd cpu, whatever their past use is.
func TestReplayEndsDespiteStops(t *testing.T) {
	trace := read(t, "role,ran,cpus\n"+strings.Repeat("a,20h,1\nb,20h,1\n", 3))
	got, err := workload.Replay(t.Context(), trace, workload.Options{Resources: resource.MustParse("cpus:3"),
		Queue: queue.Config{Reclaim: queue.ForShares, MinRun: time.Minute, HalfLife: time.Hour}})
	require.NoError(t, err)
	require.Equal(t, 6, got.Jobs)
	require.Zero(t, got.Stops)
}

func TestEndlessJobsArePlacedOrDropped(t *testing.T) {
	machines, _, err := workload.ReadMachines(strings.NewReader("name,cpus,gpus,model,count\nsmall,4,1,T4,2\nlarge,8,2,A10,1\n"))
	require.NoError(t, err)
	trace := read(t, "cpus,gpus,models\n1,0.6,T4\n1,0.6,T4\n1,0.6,T4\n1,2,\n1,0.2,\n1,0.4,T4\n")
	got, err := workload.Replay(t.Context(), trace, workload.Options{Machines: machines})
	require.NoError(t, err)
	require.Equal(t, []int{5, 1}, []int{got.Jobs, got.NeverStarted})
	require.InDelta(t, 3.4/4, got.GPUsAtFullLoad, 1e-9)
	require.InDelta(t, 3.8/4, got.GPUUtilisation, 1e-9)
}

func TestNamesThatLookAlikeGetANote(t *testing.T) {
	for other, notes := range map[string]int{"cafe\u0301": 1, "caf\u00e9": 0, "caf\u00e8": 0, "cafe": 0} {
		require.Len(t, read(t, "role,cpus,ran\ncaf\u00e9,1,60\n"+other+",1,60\n").Notes, notes, other)
	}
}
