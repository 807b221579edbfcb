package client

import (
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/jobs/accounting"
)

var UsageCommand = operatorCommand{name: "usage", summary: "show who has used the cluster", prints: true,
	help: `Adds up the cpus, gpus and memory that tasks have held, times their hours. It counts what they requested, not what they really needed.
PART is a row's part of all rows. The master counts whole days in UTC, and keeps 400 of them.

A user is the principal of a framework, or else its Unix user. A role does not include the roles below it.
If there was preemptible work, further columns have its part of the hours, and how many of its tasks were stopped.

A task is charged from its launch until the master learns that it has ended or is unreachable, and a killed task until its processes
have exited. With --lend, charging begins only when the task starts, because its launch may wait for a preemption.

The master stores the totals every two minutes, and at shutdown; proffer local does so only with --work-dir. After a crash of the master,
surviving tasks are charged without a gap, and a task that has ended meanwhile only up to the last write. On a day with hundreds of
roles or users, some are added up as "other roles" or "other users".

--json has the fields cpu_hours, gpu_hours and mem_gib_hours. The metrics proffer_usage_…_seconds_total are per role, include sub-roles,
and reset with each new leader.

With access rules, reports by user or by day include only the Unix users that view_frameworks lets you see. Reports by role, the web page's
plot and the metrics follow view_roles, and sum all users of a role. Overall utilisation is visible to every caller.`,
	flags: func(f *cli.Flags) func(*operator) error {
		since := f.String("since", "30d", "the first `DAY`: a date such as 2026-01-31, or a time before now, such as 7d or 12h")
		until := f.String("until", "0d", "the last `DAY`, written like --since")
		by := f.String("by", accounting.ByUser, "one row for each `KIND`: user, role or day")
		asCSV := f.Bool("csv", false, "print CSV, for spreadsheets. A name that looks like a formula gets a ' in front")
		return func(o *operator) error {
			q, err := usageQuery(*since, *until, *by, time.Now())
			if err == nil && *asCSV && o.json {
				err = errors.New("give either --csv or --json")
			}
			if err != nil {
				return cli.Exit(cli.ExitUsage, err)
			}
			report, err := o.runs(busyPatience).Usage(o.Ctx, q)
			switch {
			case statusOf(err) == http.StatusNotFound:
				return errors.New("only the daemon, proffer master, counts the use; or a proxy does not pass /usage on")
			case err != nil:
				return withCure(err)
			case *asCSV:
				return o.printUsageCSV(q, report)
			}
			return o.printUsage(q, report)
		}
	}}.command()

func usageQuery(since, until, by string, now time.Time) (q accounting.Query, err error) {
	if q.Since, err = dayFlag("since", since, now); err != nil {
		return q, err
	}
	if q.Until, err = dayFlag("until", until, now); err != nil {
		return q, err
	}
	q.By = by
	switch {
	case q.Since > q.Until:
		return q, fmt.Errorf("the first day, %s, is after the last one, %s; give an earlier --since", q.Since, q.Until)
	case !slices.Contains([]string{accounting.ByUser, accounting.ByRole, accounting.ByDay}, by):
		return q, fmt.Errorf("--by %q: want user, role or day", by)
	}
	return q, nil
}

// dayFlag returns the date in UTC that a flag names.
func dayFlag(name, text string, now time.Time) (string, error) {
	if _, err := time.Parse(time.DateOnly, text); err == nil {
		return text, nil
	}
	if ago, err := cli.ReadDuration(text); err == nil && ago >= 0 {
		return now.UTC().Add(-ago).Format(time.DateOnly), nil
	}
	return "", fmt.Errorf("--%s %q: want a date such as 2026-01-31, or a duration such as 30d or 12h", name, text)
}

// usageRow is a row of the table. For --json it has the field of its kind, even if the name is empty.
type usageRow struct {
	User *string `json:"user,omitempty"`
	Role string  `json:"role,omitempty"`
	Day  string  `json:"day,omitempty"`
	accounting.Amounts
	Borrowed accounting.Amounts `json:"borrowed,omitzero"`

	name  string
	parts [3]float64
}

func usageRows(q accounting.Query, report accounting.Report) (rows []usageRow) {
	round := func(a accounting.Amounts) accounting.Amounts {
		for _, hours := range []*float64{&a.CPUHours, &a.GPUHours, &a.MemGiBHours} {
			*hours = math.Round(*hours*1e6) / 1e6
		}
		return a
	}
	total := report.Total()
	for _, r := range report.Rows {
		row := usageRow{Role: string(r.Role), Day: r.Day, name: r.User + string(r.Role) + r.Day, parts: r.PartsOf(total),
			Amounts: round(r.Amounts), Borrowed: round(r.Borrowed)}
		if q.By == accounting.ByUser {
			row.User = &r.User
		}
		rows = append(rows, row)
	}
	return rows
}

func (r usageRow) hours() [3]float64 { return [3]float64{r.CPUHours, r.GPUHours, r.MemGiBHours} }

func (r usageRow) cells() []string {
	cells := []string{r.name}
	for i, hours := range r.hours() {
		cells = append(cells, fmt.Sprintf("%.2f", hours), fmt.Sprintf("%.0f%%", 100*r.parts[i]))
	}
	return cells
}

var borrowedColumns = optionalColumns[usageRow]{"BORROWED_CPU_HOURS BORROWED_GPU_HOURS PREEMPTIONS", usageRow.hasBorrowed, func(r usageRow) []string {
	return []string{fmt.Sprintf("%.2f", r.Borrowed.CPUHours), fmt.Sprintf("%.2f", r.Borrowed.GPUHours), strconv.Itoa(r.Preemptions)}
}}

func (r usageRow) hasBorrowed() bool { return r.Borrowed != accounting.Amounts{} }

func (o *operator) printUsage(q accounting.Query, report accounting.Report) error {
	header := strings.ToUpper(q.By) + " CPU_HOURS PART GPU_HOURS PART MEM_GIB_HOURS PART"
	if err := printRowsWith(o, header, usageRows(q, report), borrowedColumns); err != nil || o.json {
		return err
	}
	var full []string
	has, parts := usageRow{Amounts: report.Capacity}.hours(), report.Used.PartsOf(report.Capacity)
	for i, name := range []string{"cpus", "gpus", "memory"} {
		if has[i] > 0 {
			full = append(full, fmt.Sprintf("%.0f%% of its %s", 100*parts[i], name))
		}
	}
	text := "the cluster had no agents"
	if len(full) > 0 {
		text = "tasks held " + strings.Replace(strings.Join(full, ", "), " its ", " the cluster's ", 1)
	}
	_, err := fmt.Fprintf(o.Stdout, "From %s to %s, %s.\n", q.Since, q.Until, text)
	return err
}

func (o *operator) printUsageCSV(q accounting.Query, report accounting.Report) error {
	lines := [][]string{{q.By, "cpu_hours", "gpu_hours", "mem_gib_hours"}}
	rows := usageRows(q, report)
	for _, r := range rows {
		lines = append(lines, []string{csvText(r.name), cli.Decimal(r.CPUHours), cli.Decimal(r.GPUHours), cli.Decimal(r.MemGiBHours)})
	}
	if slices.ContainsFunc(rows, usageRow.hasBorrowed) {
		lines[0] = append(lines[0], "borrowed_cpu_hours", "borrowed_gpu_hours", "borrowed_mem_gib_hours", "preemptions")
		for i, r := range rows {
			b := r.Borrowed
			lines[i+1] = append(lines[i+1], cli.Decimal(b.CPUHours), cli.Decimal(b.GPUHours), cli.Decimal(b.MemGiBHours), strconv.Itoa(r.Preemptions))
		}
	}
	return csv.NewWriter(o.Stdout).WriteAll(lines)
}

// csvText keeps a spreadsheet from reading a name as a formula. Some spreadsheets also begin a cell after a semicolon.
func csvText(name string) string {
	parts := strings.Split(cli.Printable(name), ";")
	for i, part := range parts {
		if strings.IndexAny(strings.TrimLeft(part, ` "`), "=+-@") == 0 {
			parts[i] = "'" + part
		}
	}
	return strings.Join(parts, ";")
}
