package workload_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/offer/queue/workload"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

func Example() {
	trace, err := workload.Read(strings.NewReader(`JobID|Account|Submit|Elapsed|Timelimit|AllocTRES
1|physics|2026-03-01T10:00:00|01:00:00|02:00:00|cpu=16,mem=64G,node=2
1.batch|physics|2026-03-01T10:00:00|01:00:00||cpu=8,mem=32G,node=1
2|biology|2026-03-01T10:20:00|00:30:00|01:00:00|cpu=4,gres/gpu=1,mem=16G,node=1
`))
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, machines := range []int{2, 3} {
		result, err := workload.Replay(context.Background(), trace, workload.Options{Agents: machines, Resources: resource.MustParse("cpus:8;mem:65536;gpus:1")})
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Printf("on %d machines, %d jobs wait at most %.0f s\n", machines, result.Jobs, result.LongestWait)
	}
	// Output:
	// on 2 machines, 2 jobs wait at most 2400 s
	// on 3 machines, 2 jobs wait at most 0 s
}

// Slurm 22.05 printed both files for the same jobs: the first with the line of the manual, the second with steps and many columns.
func TestRealSacct(t *testing.T) {
	for _, file := range []string{"testdata/sacct.txt", "testdata/sacct-steps.txt"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		var got []string
		for _, j := range read(t, string(text)).Jobs {
			d := j.Details
			got = append(got, fmt.Sprintf("%s %s %s: %d x %v, at %v for %v of %v", d.Name, d.Group, d.Queue, j.Count, d.Needs, j.Submitted, j.Ran, j.Asked))
		}
		require.Equal(t, []string{
			"1 physics cpu: 1 x cpus:4; mem:16000, at 0s for 9s of 30m0s",
			"2 physics cpu: 3 x cpus:6.666; mem:6666.666, at 0s for 7s of 36h0m0s",
			"3 biology gpu: 1 x cpus:4; gpus:2; mem:16384, at 0s for 9s of 2h0m0s",
			"4 biology gpu: 1 x cpus:2; gpus:3; mem:1500, at 0s for 4s of 8760h0m0s",
			"7+0 physics cpu: 1 x cpus:2; mem:2000, at 0s for 2s of 10m0s",
			"7+1 physics gpu: 1 x cpus:1; gpus:1; mem:1000, at 0s for 2s of 10m0s",
			"5_1 biology cpu: 1 x cpus:2; mem:2000, at 0s for 3s of 5m0s",
			"5_2 biology cpu: 1 x cpus:2; mem:2000, at 0s for 3s of 5m0s",
			"5_3 biology cpu: 1 x cpus:2; mem:2000, at 0s for 3s of 5m0s",
			"10 biology cpu: 1 x cpus:8; mem:32000, at 1s for 2s of 10m0s",
			"11 physics cpu: 1 x cpus:1; mem:1000, at 1s for 0s of 1m0s",
			"15 biology cpu: 1 x cpus:2; mem:2000, at 31s for 6s of 10m0s",
			"16 physics cpu: 1 x cpus:1; mem:1000, at 31s for 17s of 1h0m0s",
		}, got, file)
	}
}

// slurmJob is a job of a random history. Its amounts are those of one node.
type slurmJob struct {
	id                           string
	submitted, ran, limit        int // seconds; limit 0: there is no limit
	nodes, cpus, memPerCPU, gpus int
	priority                     int
	started                      bool
}

// cells returns each column that sacct has for the job, in one of the forms that it can have.
func (j slurmJob) cells(t *rapid.T) map[string]string {
	oneOf := func(forms ...string) string { return rapid.SampledFrom(forms).Draw(t, "form") }
	date := func(s int) string { return time.Unix(1_772_000_000+int64(s), 0).UTC().Format("2006-01-02T15:04:05") }
	span := func(s int) string {
		clock := fmt.Sprintf("%02d:%02d:%02d", s/3600%24, s/60%60, s%60)
		if s >= 86400 {
			return fmt.Sprint(s/86400, "-", clock)
		}
		return oneOf(clock, strings.TrimPrefix(clock, "00:"))
	}
	size := func(mib int) string {
		if mib%512 == 0 {
			return oneOf(fmt.Sprint(mib, "M"), fmt.Sprintf("%.2fG", float64(mib)/1024))
		}
		return fmt.Sprint(mib, "M")
	}
	cpus, gpus := j.nodes*j.cpus, j.nodes*j.gpus
	tres := fmt.Sprintf("billing=99,cpu=%d,mem=%s,node=%d", cpus, size(cpus*j.memPerCPU), j.nodes)
	if gpus > 0 {
		all, models := fmt.Sprint(",gres/gpu=", gpus), fmt.Sprintf(",gres/gpu:a100=%d,gres/gpu:1g.5gb=1", gpus-1)
		tres += oneOf(all, models, models+all) + ",gres/gpumem=40G"
	}
	nodes := strings.Replace(fmt.Sprint(j.nodes), "1024", "1K", 1)
	c := map[string]string{
		"JobID": j.id, "JobName": oneOf("a", "a|b", `"a`, "# a", "batch"), "User": "ann", "Group": "staff", "Account": "physics", "Priority": fmt.Sprint(j.priority),
		"Submit": date(j.submitted), "Start": date(j.submitted + 5), "End": date(j.submitted + 5 + j.ran), "Elapsed": span(j.ran), "ElapsedRaw": fmt.Sprint(j.ran),
		"Timelimit": span(j.limit), "TimelimitRaw": fmt.Sprint(j.limit / 60), "State": oneOf("COMPLETED", "FAILED"),
		"AllocTRES": tres, "ReqTRES": tres, "NCPUS": fmt.Sprint(cpus), "AllocCPUS": fmt.Sprint(cpus), "ReqCPUS": fmt.Sprint(cpus), "NNodes": nodes, "AllocNodes": nodes,
		"ReqMem": oneOf(size(j.memPerCPU)+"c", size(j.cpus*j.memPerCPU)+"n", size(cpus*j.memPerCPU)),
	}
	c["CPUTime"], c["CPUTimeRAW"] = span(cpus*j.ran), fmt.Sprint(cpus*j.ran)
	if gpus > 0 {
		c["AllocGRES"] = fmt.Sprint(oneOf("gpu:", "gpu:v100:", "7696487:", "mic:1,gpu:"), gpus)
		c["ReqGRES"] = oneOf(fmt.Sprint("gpu:", j.gpus), fmt.Sprint("PER_NODE:gpu:2080:", j.gpus), fmt.Sprint("PER_JOB:gpu:", gpus))
	}
	if j.limit == 0 {
		c["Timelimit"], c["TimelimitRaw"] = oneOf("UNLIMITED", "Partition_Limit", "INVALID"), "Partition_Limit"
	}
	if !j.started {
		c["State"], c["Start"], c["End"] = oneOf("PENDING", "CANCELLED by 1000"), oneOf("None", "Unknown", c["Submit"]), c["Submit"]
		c["Elapsed"], c["ElapsedRaw"], c["AllocTRES"] = "00:00:00", "0", ""
		c["CPUTime"], c["CPUTimeRAW"], c["AllocGRES"] = "00:00:00", "0", ""
	}
	return c
}

// printSacct prints rows with --parsable2, with --parsable, or in aligned columns.
func printSacct(t *rapid.T, columns []string, rows [][]string) string {
	lines := append([][]string{columns}, rows...)
	separator, end, format := "|", "", "%s"
	switch rapid.IntRange(0, 2).Draw(t, "layout") {
	case 1:
		end = "|"
	case 2:
		separator, end, format = " ", " ", rapid.SampledFrom([]string{"%130s", "%-130s"}).Draw(t, "side")
		lines = slices.Insert(lines, 1, slices.Repeat([]string{strings.Repeat("-", 130)}, len(columns)))
	}
	var text strings.Builder
	for _, cells := range lines {
		for i := range cells {
			cells[i] = fmt.Sprintf(format, cells[i])
		}
		text.WriteString(strings.Join(cells, separator) + end + "\n")
	}
	return text.String()
}

// Every choice of columns and forms gives the jobs that ran, each once.
func TestPropertySacctGivesTheJobsThatRan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		columns := []string{"JobID", "Submit", "State", "Account", "Priority"}
		for _, choices := range [][]string{
			{"Elapsed", "ElapsedRaw", "Start End", "Start End Elapsed ElapsedRaw", "CPUTime", "CPUTimeRAW", "Start End CPUTime CPUTimeRAW"},
			{"", "AllocGRES", "ReqGRES", "AllocGRES ReqGRES"}, {"Timelimit", "TimelimitRaw", "Timelimit TimelimitRaw"}, {"", "JobName User Group"},
			{"AllocTRES", "ReqTRES", "NCPUS NNodes ReqMem", "ReqCPUS NNodes ReqMem", "AllocCPUS AllocNodes ReqMem", "NCPUS AllocCPUS ReqCPUS NNodes ReqMem ReqTRES AllocTRES"},
		} {
			columns = append(columns, strings.Fields(rapid.SampledFrom(choices).Draw(t, "columns"))...)
		}
		columns = rapid.Permutation(columns).Draw(t, "order")
		var rows [][]string
		add := func(cells map[string]string) {
			var row []string
			for _, c := range columns {
				row = append(row, cells[c])
			}
			rows = append(rows, row)
		}
		var want []workload.Job
		skipped := 0
		for i := range rapid.IntRange(1, 6).Draw(t, "jobs") {
			pick := func(values ...int) int { return rapid.SampledFrom(values).Draw(t, "value") }
			j := slurmJob{id: fmt.Sprint(100+i, []string{"", "_7", "+1"}[pick(0, 1, 2)]), submitted: 10 * i, ran: pick(0, 59, 1800, 200_000), limit: pick(0, 1800, 3*86400),
				nodes: pick(1, 3, 1024), cpus: pick(1, 48), memPerCPU: pick(512, 4000), gpus: pick(0, 1, 4), priority: pick(0, min(math.MaxInt, math.MaxUint32)),
				started: i == 0 || pick(0, 1, 2) > 0}
			cells := j.cells(t)
			add(cells)
			if pick(0, 1) == 1 { // a second export
				add(cells)
			}
			if !j.started {
				skipped++
				continue
			}
			for _, step := range []string{".batch", ".extern", ".0", ".interactive"}[:pick(0, 3, 4)] {
				cells["JobID"], cells["User"], cells["Timelimit"], cells["ReqMem"] = j.id+step, "", "", ""
				add(cells)
			}
			if all := fmt.Sprint(columns); !strings.Contains(all, "TRES") && !strings.Contains(all, "GRES") {
				j.gpus = 0
			}
			want = append(want, workload.Job{Submitted: time.Duration(j.submitted) * time.Second, Ran: time.Duration(j.ran) * time.Second,
				Asked: time.Duration(j.limit) * time.Second, Count: j.nodes, User: -1, Group: -1, Queue: -1, Details: &workload.Details{Group: "physics", Priority: j.priority,
					Needs: resource.MustParse(fmt.Sprintf("cpus:%d;mem:%d;gpus:%d", j.cpus, j.cpus*j.memPerCPU, j.gpus))}})
		}
		text := printSacct(t, columns, rows)
		got, err := workload.Read(strings.NewReader(text))
		require.NoError(t, err, text)
		for i := range got.Jobs {
			j := &got.Jobs[i]
			j.Number, j.Details.Name, j.Details.User = 0, "", ""
		}
		require.Equal(t, want, got.Jobs, text)
		require.Equal(t, skipped, got.Skipped, text)
	})
}

func TestFormsOfSacct(t *testing.T) {
	for line, want := range map[string]string{
		"8|2|4000Mc|30:00|1":        "2 x cpus:4; mem:16000 for 30m0s",
		"8|2|1.50Gn|1-02:00:00|1":   "2 x cpus:4; mem:1536 for 26h0m0s",
		"8|2|16G|Partition_Limit|1": "2 x cpus:4; mem:8192 for 0s",
		"2048|1K|0?|UNLIMITED|1":    "1024 x cpus:2 for 0s",
		"8|1|0n|INVALID|1":          "1 x cpus:8 for 0s",
	} {
		j := read(t, "ReqCPUS|NNodes|ReqMem|Timelimit|JobID\n"+line).Jobs[0]
		require.Equal(t, want, fmt.Sprintf("%d x %v for %v", j.Count, j.Details.Needs, j.Asked), line)
	}
	require.Equal(t, 90*time.Minute, read(t, "AllocCPUS|TimelimitRaw\n1|90").Jobs[0].Asked)
}

func TestSacctSaysWhatItChanged(t *testing.T) {
	trace := read(t, `JobID|Group|Account|Submit|Elapsed|ReqTRES|AllocTRES|State
1|staff|physics|2026-03-01T10:00:00|10:00|cpu=1,node=1|cpu=8,gres/gpu=3,gres/shard=1,node=2|RUNNING
1.0||physics|2026-03-01T10:00:00|10:00||cpu=8,node=2|RUNNING
2_[1-9%2]|staff|physics|2026-03-01T10:00:00|00:00|cpu=1,node=1||PENDING
1|staff|physics|2026-03-01T10:00:00|20:00|cpu=1,node=1|cpu=8,gres/gpu=3,gres/shard=1,node=2|RUNNING
`)
	require.Equal(t, []string{
		`ignored the column "Group": the group of a job is its account`,
		"ignored line 3: the steps of a job are part of it",
		"ignored line 5: an earlier line has the same job",
		"skipped line 4: the job never started",
		"line 5: the job had not ended, so its run time so far counts",
		"line 5: the gpus cannot be divided equally among the nodes, so they are rounded up",
		`ignored resources: ["gres/shard"]`,
	}, trace.Notes)
	require.Len(t, trace.Jobs, 1)
	require.Equal(t, "2 x cpus:4; gpus:2 for 20m0s", fmt.Sprintf("%d x %v for %v", trace.Jobs[0].Count, trace.Jobs[0].Details.Needs, trace.Jobs[0].Ran))
}

// Users add columns of CSV to the output of sacct, and other files have some of its titles.
func TestSacctMixedWithCSV(t *testing.T) {
	j := read(t, "JobID,AllocCPUS,gpus,count,team,Elapsed\n1,4,0.5,2,ml,01:00:00\n").Jobs[0]
	require.Equal(t, []any{2, "cpus:4", 0.5, role.Name("ml")}, []any{j.Count, j.Details.Needs.String(), j.Details.GPUShare, j.Details.Role})
	require.Len(t, read(t, "name,cpus,reqmem,ran\nbatch,1,1G,0\n1.0,1,1G,0\n").Jobs, 2)
	require.Len(t, read(t, "job_id,ncpus,ran\n1.server,1,5\n2.server,1,5\n").Jobs, 2)
	require.Len(t, read(t, "JobID|Submit|Elapsed|NCPUS\n1|0|10|1\n1|20|10|1\n").Jobs, 2, "the runs of a job that was requeued")
}

func TestUnclearSacctIsRefused(t *testing.T) {
	for text, say := range map[string]string{
		"JobID|AllocTRES\n1|\n":                                  "missing in line 2",
		"JobID|Partition|Elapsed\n1|gpu|01:00:00\n":              "run sacct with the column AllocTRES",
		"1|cpu|01:00:00|cpu=1\n":                                 "without --noheader",
		"JobID|AllocTRES\n1.0|cpu=1\n":                           "only steps",
		"JobName|AllocTRES\na|cpu=1\nbatch|cpu=1\n":              "line 3: it is a step",
		"JobID|AllocTRES\n1|cpu=many\n":                          `line 2: AllocTRES is "cpu=many": cannot read`,
		"JobID|AllocTRES\n1|cpu=1,node=1.5\n":                    "whole number",
		"JobID|AllocCPUS|CPUTimeRAW\n1|1|14.400\n":               "thousands or decimals",
		"JobID|AllocCPUS\n1|-1\n":                                "negative",
		"JobID|ReqMem\n1|4000Mc\n":                               "the line has no cpus",
		"JobID|AllocCPUS|Elapsed\n1|1|1:30\n":                    "1:30:00",
		"JobID,AllocTRES\n1,cpu=1,node=1\n":                      "without --delimiter",
		"JobID|AllocTRES|State\n1|cpu=1\n":                       "line 2: it has 2 cells",
		"JobID|JobName|User|Comment|AllocCPUS|\n1|a|b|c|d|1|\n":  "free text",
		"JobID|AllocGRES\n1|gpu:a:b:c\n":                         `cannot read "gpu:a:b:c"`,
		"JobID  AllocTRES\n----- ----------\n1     billing=4+\n": `line 3: AllocTRES is "billing=4+": sacct has cut`,
		"JobID  AllocTRES\n----- ----------\n1 cpu=4,mem=1G\n":   "not below the dashes",
	} {
		_, err := workload.Read(strings.NewReader(text))
		require.ErrorIs(t, err, workload.ErrTrace, text)
		require.ErrorContains(t, err, say, text)
	}
}

// hasFalseRow reports whether a job has several lines, of which one has as many cells as the header. Until the reader has seen a whole
// job, it cannot tell that line from a job with bad values.
func hasFalseRow(job, header string) bool {
	lines := slices.Collect(strings.Lines(job))
	isLikeRow := func(line string) bool { return strings.Count(line, "|") == strings.Count(header, "|") }
	return len(lines) > 1 && slices.ContainsFunc(lines, isLikeRow)
}

// Free text can have | and line breaks anywhere. Each job is read all the same.
func TestPropertyFreeTextLosesNoJob(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		free := []string{"JobName", "Constraints", "SubmitLine"}
		columns := rapid.Permutation(append([]string{"JobID", "Submit", "Elapsed", "State"}, free...)).Draw(t, "columns")
		columns = slices.Insert(columns, slices.Index(columns, "JobID"), "AllocTRES") // it can be empty, so it is ambiguous between free texts
		end := rapid.SampledFrom([]string{"\n", "|\n"}).Draw(t, "end")
		text, want := strings.Join(columns, "|")+end, []string{}
		header, isAmbiguous := text, false
		for i := range rapid.IntRange(1, 4).Draw(t, "jobs") {
			cells := map[string]string{"JobID": fmt.Sprint(100 + i), "Submit": fmt.Sprintf("2026-03-01T10:00:0%d", i), "Elapsed": fmt.Sprintf("00:0%d:00", i+1),
				"AllocTRES": fmt.Sprintf("cpu=%d,node=1", i+1), "State": "COMPLETED"}
			for _, column := range free {
				words := rapid.SampledFrom([]string{"|", "|", "\n", "old", "sbatch --wrap 'a", " ", "#!/bin/sh", `"`})
				cells[column] = strings.Join(rapid.SliceOfN(words, 0, 8).Draw(t, column), "")
			}
			var row []string
			for _, column := range columns {
				row = append(row, cells[column])
			}
			job := strings.Join(row, "|") + end
			isAmbiguous = isAmbiguous || i == 0 && hasFalseRow(job, header)
			text, want = text+job, append(want, fmt.Sprintf("cpus:%d at %ds for %dm0s", i+1, i, i+1))
		}

		trace, err := workload.Read(strings.NewReader(text))
		if isAmbiguous && err != nil {
			require.ErrorIs(t, err, workload.ErrTrace, text)
			return
		}
		require.NoError(t, err, text)

		var got []string
		for _, j := range trace.Jobs {
			got = append(got, fmt.Sprint(j.Details.Needs, " at ", j.Submitted, " for ", j.Ran))
		}
		require.Equal(t, want, got, text)
	})
}

func TestSacctGuessesAndSaysSo(t *testing.T) {
	for _, c := range []struct{ text, jobs, note string }{
		{"JobID|NCPUS|Elapsed|End\n1|1|10:00|2026-03-01T10:00:00\n2|1|30:00|2026-03-01T12:00:00\n",
			"0s+10m0s 1h40m0s+30m0s", "without the column Submit, a job arrives at its end minus"},
		{"JobID|NCPUS|Elapsed|Start\n1|1|10:00|2026-03-01T10:00:00\n2|1|30:00|2026-03-01T12:00:00\n",
			"0s+10m0s 2h0m0s+30m0s", "without the column Submit, a job arrives when it started"},
		{"JobID|NCPUS|Elapsed|Elapsed\n1|1|10:00|10:00\n", "0s+10m0s", "without the column Submit, all jobs arrive at once"},
		{"JobID|AllocCPUS|State\n1|1|COMPLETED\n", "0s+0s", "without the column Elapsed, jobs never end"},
		{"JobID|NCPUS|Start|End\n1|1|2025-10-26T02:50:00|2025-10-26T02:10:00\n", "0s+20m0s", "line 2: the end is before the start"},
		{"JobID|NCPUS|Start|End|CPUTimeRAW\n1|2|2025-10-26T01:50:00|2025-10-26T03:10:00|16800\n", "0s+2h20m0s", "Submit"},
		{"JobID|NCPUS|Start|End\n1|1|2025-10-26T09:00:00|2025-10-25T09:00:00\n2|1|2025-10-26T09:00:00|2025-10-26T09:01:00\n", "0s+1m0s", "skipped line 2"},
		{"JobID|NCPUS|Elapsed\n1|1|20000-00:00:00\n2|1|01:00\n", "0s+1m0s", "skipped line 2"},
		{"JobID|JobName|User|Comment|NCPUS|Elapsed\n1|a|b|c|d|1|02:00\n2|a|ann||1|01:00\n", "0s+1m0s", "skipped line 2: the cells do not fit"},
		{"JobID|ReqGRES|Elapsed\n1|PER_TASK:gpu:1|01:00\n", "0s+1m0s", "line 2: the job asked for gpus for each task"},
	} {
		trace := read(t, c.text)
		var jobs []string
		for _, j := range trace.Jobs {
			jobs = append(jobs, fmt.Sprint(j.Submitted, "+", j.Ran))
		}
		require.Equal(t, c.jobs, strings.Join(jobs, " "), c.text)
		require.Contains(t, strings.Join(trace.Notes, "\n"), c.note, c.text)
	}
}

func TestFormsOfGRES(t *testing.T) {
	for cells, gpus := range map[string]float64{
		"gpu:4|gpu:1": 4, "gpu:k80:2,gpu:v100:2|": 4, "gpu:4(IDX:0,2)|": 4, "gres/gpu=4|": 4, "(null)|(null)": 0, "gpu:0|": 0, "hbm:16G|hbm:8G": 0,
		"|gpu": 2, "|gpu:1080ti": 2, "|gpu:3": 6, "|gres:gpu:a100:2": 4, "|PER_JOB:gpu:2": 2,
	} {
		require.Equal(t, gpus, read(t, "JobID|NCPUS|NNodes|AllocGRES|ReqGRES\n1|2|2|"+cells).Jobs[0].GPUs(), cells)
	}
}

// Whatever is wrong with the form of an export, the error has the command of the manual.
func TestOtherFormsOfSacctGetTheCommand(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/queue/replay.md")
	require.NoError(t, err)
	_, command, _ := strings.Cut(string(manual), "```\nsacct ")
	command, _, _ = strings.Cut(strings.Replace(command, "\\\n  ", "", 1), " >")
	for _, text := range []string{
		"{\n  \"jobs\": [\n    {\n      \"cpus\": 4\n", `{"meta":{},"jobs":[]}`, "%YAML 1.1\n---\n", "meta:\n  plugin:\njobs:\n- required:\n    CPUs: 4\n",
		"JobID    MaxRSS\n----- ----------\n1            4K\n", "JobID,Elapsed\n1,01:00:00\n", "JobID;NNodes\n1;2\n", "JobID^AllocCPUS\n1^2\n",
		"1234    fit    cpu    physics    4  COMPLETED    0:0\n", "1|cpu=4|01:00:00\n", "JobID,AllocTRES\n1,cpu=1,node=1\n",
		"JobID  AllocTRES\n----- ----------\n1     billing=4+\n", "JobID|AllocCPUS|End\n1|4|2026-03-01T10:00:00\n",
	} {
		_, err := workload.Read(strings.NewReader(text))
		require.ErrorIs(t, err, workload.ErrTrace, text)
		require.ErrorContains(t, err, ": sacct "+command, text)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(tidy)
	f.Add("JobID|JobName|Elapsed|ReqMem|NNodes|AllocTRES\n1|a|b|30:00|4Gn|2|cpu=3,gres/gpu=1\n1.0|a|30:00||2|cpu=3\n")
	f.Add("JobID  AllocTRES\n----- ----------\n1          cpu=4\n")
	f.Fuzz(func(t *testing.T, text string) {
		trace, err := workload.Read(strings.NewReader(text))
		if err != nil {
			require.ErrorIs(t, err, workload.ErrTrace)
			return
		}
		require.NotEmpty(t, trace.Jobs)
	})
}
