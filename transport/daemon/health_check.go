package daemon

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/awake"
	"github.com/proffer-go/proffer/internal/task/reaper"
)

const (
	checkInterval = time.Minute
	checkTimeout  = 30 * time.Second
	// firstCheckWait is how long an agent waits for its first health check. Then it joins as sick, so that it can report its tasks.
	firstCheckWait = 3 * time.Second
)

// healthCheck runs AgentConfig.HealthCheck.
type healthCheck struct {
	args              []string // the first one is an absolute path
	interval, timeout time.Duration
	log               *slog.Logger
	survivors         string // of the last check
}

// newHealthCheck finds the program. It returns nil if there is no check.
func newHealthCheck(args []string, log *slog.Logger) (*healthCheck, error) {
	if len(args) == 0 {
		return nil, nil
	}
	program, err := exec.LookPath(args[0])
	if err == nil {
		program, err = filepath.Abs(program)
	}
	if err != nil {
		return nil, &ConfigError{"HealthCheck", fmt.Errorf("%w; name a program or a script that this user can run", err)}
	}
	return &healthCheck{args: slices.Concat([]string{program}, args[1:]), interval: checkInterval, timeout: checkTimeout, log: log}, nil
}

// start checks until stop is called, and passes each result to setSick. It returns after the first call of setSick.
func (h *healthCheck) start(setSick func(why string)) (stop func() error) {
	if h == nil {
		return func() error { return nil }
	}
	setSick("its first run has not ended yet")
	ctx, cancel := context.WithCancel(context.Background())
	checked, ended := make(chan struct{}, 1), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(h.interval)
		defer ticker.Stop()
		for last := ""; ctx.Err() == nil; {
			why := h.run(ctx)
			if ctx.Err() != nil {
				return
			}
			h.logChange(last, why)
			last = why
			setSick(why)
			if len(checked) == 0 {
				checked <- struct{}{}
			}
			select {
			case <-ticker.C:
			case <-ctx.Done():
			}
		}
	}()
	select {
	case <-checked:
	case <-time.After(firstCheckWait):
	}
	return func() error {
		cancel()
		<-ended
		return nil
	}
}

func (h *healthCheck) logChange(last, why string) {
	switch {
	case why == last:
	case why == "":
		h.log.Info("the health check passes again")
	default:
		h.log.Warn("the health check fails; this agent gets no new tasks", "cause", why)
	}
}

// run checks once. It returns why the check failed, or "".
func (h *healthCheck) run(ctx context.Context) string {
	if reaper.Survive(h.survivors) { // otherwise a hanging driver would collect one more process each minute
		return "its last run still hangs, even after SIGKILL"
	}
	r, w, err := os.Pipe()
	if err != nil {
		return "it cannot start: " + err.Error()
	}
	defer r.Close()
	p, err := reaper.Start(reaper.Command{Program: h.args[0], Args: h.args, Env: os.Environ(), Dir: "/", Name: "health check"}, w, w)
	w.Close()
	if err != nil {
		return "it cannot start: " + err.Error()
	}
	output := make(chan string, 1)
	go func() { output <- firstLine(r) }()
	limited, cancel := awake.WithTimeout(ctx, h.timeout)
	defer cancel()
	stop := context.AfterFunc(limited, func() { p.Signal(true) })
	exit := p.Wait()
	inTime := stop()
	h.survivors = p.Survivors()
	_ = r.SetReadDeadline(time.Now().Add(time.Second)) // a survivor keeps the pipe open
	switch line := <-output; {
	case exit == reaper.Exit{}:
		return ""
	case !inTime:
		return strings.TrimSuffix(fmt.Sprintf("it did not end within %v: %s", h.timeout, line), ": ")
	case exit.Signal != "":
		return cmp.Or(line, "it was ended by signal "+exit.Signal)
	default:
		return cmp.Or(line, fmt.Sprintf("it exited with status %d", exit.Status))
	}
}

// firstLine reads r to its end, and returns the first line that is not blank. It looks only at the beginning.
func firstLine(r io.Reader) (line string) {
	lines := bufio.NewReader(io.LimitReader(r, 4<<10))
	for err := error(nil); line == "" && err == nil; line = strings.TrimSpace(line) {
		line, err = lines.ReadString('\n')
	}
	_, _ = io.Copy(io.Discard, r) // an error: the output has ended
	return line
}
