package service_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

// The workers of these tests are real processes, which reach their master over TCP.

const realWorkerVariable = "PROFFER_TEST_WORKER"

// realWorker is the configuration of a worker's process.
type realWorker struct {
	Name, Master, Dir string
	Functions         []string
	Checkpoint        bool
}

// TestRealWorkerProgram is the program of a worker. It stops in order at the end of its input, so it never outlives its test.
func TestRealWorkerProgram(t *testing.T) {
	text := os.Getenv(realWorkerVariable)
	if text == "" {
		return
	}

	var w realWorker
	require.NoError(t, json.Unmarshal([]byte(text), &w))
	debug.SetMaxStack(1 << 20)

	ctx, stop := context.WithCancel(t.Context())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()

	var opts []host.Option
	if w.Checkpoint {
		store, err := dirstore.Open(filepath.Join(w.Dir, w.Name))
		require.NoError(t, err)
		defer store.Close()
		opts = append(opts, host.WithCheckpoint(store))
	}

	executors := host.Executors{}
	for _, name := range w.Functions {
		executors[name] = host.Func(w.work)
	}

	cfg := agent.Config{Info: msg.AgentInfo{Hostname: w.Name, Resources: resource.MustParse("cpus:4;mem:256")}}
	cfg.Timeouts.ExecutorShutdownGrace = 200 * time.Millisecond
	require.NoError(t, host.RunAgent(ctx, stream.New(w.dial), cfg, executors, opts...))
}

func (w realWorker) dial(ctx context.Context, _ msg.Node) (stream.Stream, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", w.Master)
	return stream.Framed(conn), err
}

// work returns its input and the worker's name. The inputs "polite" and "deaf" leave a file, and finish only on the worker "last".
func (w realWorker) work(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
	input := string(task.Data)
	switch {
	case input == "overflow":
		return []byte{byte(overflowStack(0))}, nil
	case w.Name == "last":
	case input == "polite", input == "deaf":
		if err := os.WriteFile(filepath.Join(w.Dir, input), nil, 0o600); err != nil {
			return nil, err
		}

		<-ctx.Done()
		if input == "deaf" {
			time.Sleep(time.Hour)
		}
	default:
		time.Sleep(100 * time.Millisecond)
	}
	return []byte(input + " on " + w.Name), nil
}

func overflowStack(depth int) int {
	if depth < 0 {
		return 0
	}
	return overflowStack(depth+1) + 1
}

// realService has the master and the scheduler, and supervises the workers.
type realService struct {
	t       *testing.T
	ctx     context.Context
	worker  realWorker // without a name and functions
	jobs    *batch.Scheduler
	running sync.WaitGroup
	crashes atomic.Int32
}

// withRealWorkers runs a test with checkpoints, and without.
func withRealWorkers(t *testing.T, cfg batch.Config, test func(*testing.T, *realService)) {
	long.Only(t, "it restarts real processes")
	t.Parallel()

	for _, checkpoint := range []bool{false, true} {
		t.Run(fmt.Sprint("checkpoint ", checkpoint), func(t *testing.T) {
			t.Parallel()

			listener, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)

			ctx, stop := context.WithTimeout(t.Context(), 3*time.Minute)
			s := &realService{t: t, ctx: ctx, worker: realWorker{Master: listener.Addr().String(), Dir: t.TempDir(), Checkpoint: checkpoint}}
			defer s.running.Wait()
			defer listener.Close()
			defer stop()

			s.jobs, err = batch.New(cfg)
			require.NoError(t, err)

			s.serve(listener)
			test(t, s)
		})
	}
}

func (s *realService) serve(listener net.Listener) {
	network := stream.New(nil)
	s.running.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go network.Serve(stream.Framed(conn), "")
		}
	})

	noLog := host.WithLogger(slog.New(slog.DiscardHandler))
	cfg := master.Config{Allocator: offer.Config{Rules: offer.DefaultRules(offer.V2)}}
	info := msg.FrameworkInfo{Name: "service", Checkpoint: s.worker.Checkpoint, FailoverTimeout: time.Hour}
	s.running.Go(func() { _ = host.RunMaster(s.ctx, network, cfg, noLog) })
	s.running.Go(func() { _ = host.RunScheduler(s.ctx, stream.New(s.worker.dial), info, s.jobs, noLog) })
}

// supervise runs a worker, and starts it again at once after each stack overflow. stop ends it in order.
func (s *realService) supervise(name string, functions ...string) (stop func()) {
	w := s.worker
	w.Name, w.Functions = name, functions

	ctx, cancel := context.WithCancel(s.ctx)
	ended := make(chan struct{})
	s.running.Go(func() {
		defer close(ended)

		for {
			output, err := w.run(ctx)
			if !strings.Contains(output, "stack overflow") {
				assert.NoError(s.t, err, output)
				return
			}
			s.crashes.Add(1)
		}
	})

	return func() {
		cancel()
		<-ended
	}
}

func (w realWorker) run(ctx context.Context) (output string, err error) {
	text, err := json.Marshal(w)
	if err != nil {
		return "", err
	}

	cmd := exec.Command(os.Args[0], "-test.run=^TestRealWorkerProgram$", "-test.timeout=4m")
	cmd.Env = append(os.Environ(), realWorkerVariable+"="+string(text))
	input, err := cmd.StdinPipe()
	if err != nil {
		return "", err
	}
	defer context.AfterFunc(ctx, func() { input.Close() })()

	all, err := cmd.CombinedOutput()
	return string(all), err
}

func (s *realService) do(tenant role.Name, function msg.ExecutorID, input string) ([]byte, error) {
	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: function}, Data: []byte(input)}
	return s.jobs.Do(s.ctx, queue.Job{Role: tenant, Needs: resource.MustParse("cpus:1;mem:32")}, task)
}

func (s *realService) expect(function msg.ExecutorID, input, worker string) {
	result, err := s.do("ann", function, input)
	assert.NoError(s.t, err)
	assert.Equal(s.t, input+" on "+worker, string(result))
}

func TestStackOverflowInARealWorkerEndsOnlyItsJob(t *testing.T) {
	withRealWorkers(t, batch.Config{}, func(t *testing.T, s *realService) {
		s.supervise("pictures", "resize")
		s.supervise("letters", "mail")

		var calls sync.WaitGroup
		for i := range 12 {
			calls.Go(func() { s.expect("resize", fmt.Sprint("photo ", i), "pictures") })
			calls.Go(func() { s.expect("mail", fmt.Sprint("letter ", i), "letters") })
		}

		_, err := s.do("eve", "resize", "overflow")
		calls.Wait()
		s.expect("resize", "one more", "pictures")

		var failure *batch.JobError
		require.ErrorAs(t, err, &failure)
		require.Equal(t, batch.ReasonTooManyStarts, failure.Last.Reason)
		require.LessOrEqual(t, int(s.crashes.Load()), 5)
	})
}

func TestDeploysOfRealWorkersEndNoJob(t *testing.T) {
	withRealWorkers(t, batch.Config{MaxStarts: 1}, func(t *testing.T, s *realService) {
		for _, input := range []string{"polite", "deaf"} { // one by one, because only a job that runs alone is given up
			var call sync.WaitGroup
			call.Go(func() { s.expect("resize", input, "last") })
			started := func() bool { return os.Remove(filepath.Join(s.worker.Dir, input)) == nil }

			for i := range 3 {
				stop := s.supervise("pictures", "resize", fmt.Sprint("version-", i))
				require.Eventually(t, started, time.Minute, 10*time.Millisecond, "%s, deploy %d", input, i)
				stop()
			}

			stop := s.supervise("last", "resize")
			call.Wait()
			stop()
		}
	})
}
