//go:build unix

// Gate gives the same requests to pool's Do and to the queue set of Kubernetes's API Priority and Fairness, and prints the table of
// BENCHMARKS.md.
//
//	go run -C internal/test/compare ./gate [-only REGEXP] [-runs N] [-jobs N] [-time DURATION]
package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"time"
)

var (
	only   = flag.String("only", "", "measure only the rows that match this regular expression")
	runs   = flag.Int("runs", 5, "print the median cost of so many runs")
	jobs   = flag.Int("jobs", 30_000, "measure so many requests in each run")
	length = flag.Duration("time", 30*time.Second, "play each scene of fairness for so long")
)

// A trial returns the figure of each of gates.
type trial interface{ compare() [len(gates)]string }

const ms = time.Millisecond

var rows = []struct {
	name string
	trial
}{
	{"cost: one caller, 20 tenants", load{callers: 1, tenants: 20}},
	{"cost: one caller, 2,000 tenants", load{callers: 1, tenants: 2000}},
	{"cost: one caller, 100,000 tenants", load{callers: 1, tenants: 100_000}},
	{"cost: 64 callers, one tenant", load{callers: 64, tenants: 1}},
	{"cost: 64 callers, 20 tenants", load{callers: 64, tenants: 20}},
	{"cost: 1,000 callers, 2,000 tenants", load{callers: 1000, tenants: 2000}},

	{"seats of two tenants: 40 and 5 callers", scene{heldSeats, []flow{
		{callers: 40, width: 1, takes: 100 * ms},
		{callers: 5, width: 1, takes: 100 * ms},
	}}},
	{"seats of two tenants: requests of 500 and 50 ms", scene{heldSeats, []flow{
		{callers: 20, width: 1, takes: 500 * ms},
		{callers: 20, width: 1, takes: 50 * ms},
	}}},
	{"seats of two tenants: requests for 6 and 4 seats", scene{heldSeats, []flow{
		{callers: 4, width: 6, takes: 100 * ms},
		{callers: 6, width: 4, takes: 100 * ms},
	}}},
	{"wait beside eight busy tenants: a request for one seat", rareRequest(1)},
	{"wait beside eight busy tenants: a request for 6 seats", rareRequest(6)},
}

func main() {
	flag.Parse()
	wanted, err := regexp.Compile(*only)
	check(err)
	if *runs < 1 || *jobs < 1 || *length <= 0 {
		check(fmt.Errorf("-runs is %d, -jobs is %d and -time is %v; use positive values", *runs, *jobs, *length))
	}

	fmt.Printf("| on %d seats | `pool` | queue set |\n", seats)
	fmt.Println("|---|---|---|")
	for _, row := range rows {
		if wanted.MatchString(row.name) {
			figures := row.compare()
			fmt.Printf("| %s | %s | %s |\n", row.name, figures[0], figures[1])
		}
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "gate:", err)
		os.Exit(1)
	}
}
