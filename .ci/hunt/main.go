// Hunt plays the project's random tests and the soak with fresh seeds, and prints the command that repeats each failure.
// Run it with bash .ci/run hunt.
//
// Each round plays every test once, in a random order, and with one seed for all. When the time is over, it begins no more tests.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	testTimeout = "20m"
	freshSeeds  = 1 << 30 // so that a seed fits an int on every platform

	shownLines = 15 // at each end of a failure's output
	shownWidth = 240
)

var (
	minutes    = flag.Float64("minutes", 20, "how long to begin new tests")
	only       = flag.String("only", "", "play only the tests whose `FOLDER NAME` matches this pattern")
	parallel   = flag.Int("parallel", runtime.GOMAXPROCS(0), "how many tests run at a time")
	sequential = flag.String("sequential", "", "a pattern for the folders whose tests have one goroutine; their properties try more cases")
	verbose    = flag.Bool("v", false, "print the time of each run")
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("hunt: ")
	flag.Parse()

	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	scratch, err := os.MkdirTemp("", "hunt")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)

	targets, err := chooseTargets(ctx, scratch)
	if err != nil {
		return err
	}

	var h hunt
	h.play(ctx, targets, time.Duration(*minutes*float64(time.Minute)))

	fmt.Printf("%d runs of %d tests\n", h.runs, min(h.runs, len(targets)))
	for _, command := range h.repeats {
		fmt.Println("failed:", command)
	}
	fmt.Printf("%d passed, %d failed\n", h.runs-len(h.repeats), len(h.repeats))

	if len(h.repeats) > 0 {
		return errors.New("each failure is a bug, in the product or in its test")
	}
	return ctx.Err()
}

func chooseTargets(ctx context.Context, scratch string) ([]target, error) {
	if *minutes <= 0 || *parallel < 1 {
		return nil, errors.New("the minutes and -parallel must be positive")
	}

	chosen, err := regexp.Compile(*only)
	if err != nil {
		return nil, fmt.Errorf("-only: %w", err)
	}
	isSequential, err := regexp.Compile("^(" + *sequential + ")$")
	if err != nil {
		return nil, fmt.Errorf("-sequential: %w", err)
	}

	targets, err := findTests(ctx, scratch, isSequential)
	if err != nil {
		return nil, err
	}

	targets = append(targets, soak(ctx, scratch))
	targets = slices.DeleteFunc(targets, func(t target) bool { return !chosen.MatchString(t.name) })
	if len(targets) == 0 {
		return nil, fmt.Errorf("no random test matches %q", *only)
	}
	return targets, nil
}

// A hunt counts and prints the results of its runs.
type hunt struct {
	mu      sync.Mutex
	runs    int
	repeats []string // one command for each failure
}

func (h *hunt) play(ctx context.Context, targets []target, d time.Duration) {
	var running sync.WaitGroup
	defer running.Wait()

	open, cancel := context.WithTimeout(ctx, d)
	defer cancel()

	slots := make(chan struct{}, *parallel)
	for {
		seed := 2 + rand.Uint64N(freshSeeds) // 0 and 1 have other meanings
		fmt.Printf("a round of %d tests, with the seed %d\n", len(targets), seed)

		for _, i := range rand.Perm(len(targets)) {
			select {
			case slots <- struct{}{}:
			case <-open.Done():
				return
			}

			running.Go(func() {
				h.try(ctx, targets[i], seed)
				<-slots
			})
		}
	}
}

func (h *hunt) try(ctx context.Context, t target, seed uint64) {
	var out []byte
	err := t.program.build()

	began := time.Now()
	if err == nil {
		cmd := exec.CommandContext(ctx, t.program.path, t.args(seed)...)
		cmd.Dir = t.program.dir
		cmd.Env = slices.Concat(os.Environ(), t.env(seed), []string{"RAPID_NOFAILFILE=1"})
		cmd.WaitDelay = time.Minute // a failed test may leave a child that holds the pipe
		out, err = cmd.CombinedOutput()
	}
	if ctx.Err() != nil {
		return
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.runs++
	if err != nil {
		h.repeats = append(h.repeats, t.repeat(seed))
		fmt.Printf("\n%s: %v\n%sTo repeat it: %s\n\n", t.name, err, excerpt(out), t.repeat(seed))
	}

	if *verbose {
		fmt.Printf("%7.1fs %s\n", time.Since(began).Seconds(), t.name)
	} else if h.runs%100 == 0 {
		fmt.Printf("%d runs so far, and %d failures\n", h.runs, len(h.repeats))
	}
}

// excerpt returns both ends of a long output. A property names its cause first, and a test that logs names it last.
func excerpt(out []byte) string {
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(lines) > 2*shownLines {
		lines = slices.Replace(lines, shownLines, len(lines)-shownLines, "[…]")
	}

	var text strings.Builder
	for _, line := range lines {
		fmt.Fprintf(&text, "%.*s\n", shownWidth, line)
	}
	return text.String()
}
