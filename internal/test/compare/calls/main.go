//go:build unix

// Calls gives the same work to batch's Do and to the job queue asynq, and prints the table of BENCHMARKS.md. It needs redis-server, and
// starts one of its own on loopback.
//
//	go run -C internal/test/compare ./calls [-only REGEXP] [-runs N] [-jobs N]
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
	"time"
)

var (
	only = flag.String("only", "", "measure only the rows that match this regular expression")
	runs = flag.Int("runs", 3, "print the median of so many runs")
	jobs = flag.Int("jobs", 0, "measure so many jobs in each run; 0: as many as in BENCHMARKS.md")

	child = flag.String("child", "", "for the program itself: measure this engine once, and print JSON")
)

// A figure is one column of a result.
type figure struct {
	name   string
	format string
	of     func(result) float64
}

var (
	processor = figure{"processor time for a job", "%.0f µs", func(r result) float64 { return 1e6 * r.Processor.Seconds() }}
	latency   = figure{"median time of a call", "%.1f ms", func(r result) float64 { return 1e3 * r.Latency.Seconds() }}
	busySlots = figure{"slots in use", "%.0f %%", func(r result) float64 { return 100 * r.Busy }}
	memory    = figure{"memory", "%.0f MB", func(r result) float64 { return r.Memory / 1e6 }}
)

const shortCoalesce = 200 * time.Microsecond

type row struct {
	name    string
	work    workload
	figures []figure
}

var rows = []row{
	{"one tenant, 256 callers", workload{tenants: 1, callers: 256, slots: 16, jobs: 10_000}, []figure{processor, memory}},
	{"2,000 tenants and callers", workload{tenants: 2000, callers: 2000, slots: 16, jobs: 10_000}, []figure{processor, memory}},
	{"10,000 tenants and callers", workload{tenants: 10_000, callers: 10_000, slots: 16, jobs: 10_000}, []figure{processor, memory}},
	{"one caller", workload{tenants: 1, callers: 1, slots: 16, jobs: 300}, []figure{latency}},
	{"one caller, `Coalesce` of 0.2 ms", workload{tenants: 1, callers: 1, slots: 16, jobs: 300, coalesce: shortCoalesce}, []figure{latency}},
	{"jobs of 10 ms", workload{tenants: 1, callers: 64, slots: 4, jobs: 2000, sleep: 10 * time.Millisecond}, []figure{busySlots}},
	{
		"jobs of 10 ms, `Coalesce` of 0.2 ms",
		workload{tenants: 1, callers: 64, slots: 4, jobs: 2000, sleep: 10 * time.Millisecond, coalesce: shortCoalesce},
		[]figure{busySlots},
	},
}

func main() {
	flag.Parse()

	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "calls:", err)
		os.Exit(1)
	}
}

func run() error {
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	if *runs < 1 || *jobs < 0 {
		return fmt.Errorf("-runs is %d and -jobs is %d; use positive numbers", *runs, *jobs)
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	printRow := row.printResult
	if *child == "" {
		printRow = row.printFigures
		fmt.Println("| work | figure | Proffer | asynq |")
		fmt.Println("|---|---|---|---|")
	}

	for _, r := range rows {
		if !wanted.MatchString(r.name) {
			continue
		}
		if err := printRow(r, ctx); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}

	return nil
}

// printResult measures one engine in this process.
func (r row) printResult(ctx context.Context) error {
	var e engine = &profferEngine{}
	if *child == "asynq" {
		e = &asynqEngine{}
	}

	r.work.jobs = cmp.Or(*jobs, r.work.jobs)
	measured, err := measure(ctx, e, r.work)
	if err != nil {
		return err
	}

	return json.NewEncoder(os.Stdout).Encode(measured)
}

// measureApart runs printResult in a new process, so that no memory of an earlier run counts.
func (r row) measureApart(ctx context.Context, engine string) (measured result, err error) {
	program, err := os.Executable()
	if err != nil {
		return measured, err
	}

	process := exec.CommandContext(ctx, program, "-child", engine, "-only", "^"+regexp.QuoteMeta(r.name)+"$", "-jobs", fmt.Sprint(*jobs))
	process.Cancel = func() error { return process.Process.Signal(os.Interrupt) } // it must end its Redis
	process.Stderr = os.Stderr
	text, err := process.Output()
	if err != nil {
		return measured, fmt.Errorf("%s: %w", engine, err)
	}

	err = json.Unmarshal(text, &measured)
	return measured, err
}

// printFigures compares the engines. They take turns, so that both meet the same noise.
func (r row) printFigures(ctx context.Context) error {
	var results [2][]result
	for range *runs {
		for i, engine := range []string{"proffer", "asynq"} {
			measured, err := r.measureApart(ctx, engine)
			if err != nil {
				return err
			}
			results[i] = append(results[i], measured)
		}
	}

	for _, f := range r.figures {
		fmt.Printf("| %s | %s | %s | %s |\n", r.name, f.name, f.median(results[0]), f.median(results[1]))
	}

	return nil
}

func (f figure) median(results []result) string {
	slices.SortFunc(results, func(a, b result) int { return cmp.Compare(f.of(a), f.of(b)) })
	return fmt.Sprintf(f.format, f.of(results[len(results)/2]))
}
