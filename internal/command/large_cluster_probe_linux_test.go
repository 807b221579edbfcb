package command

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/httplink"
)

// This file measures how long calls wait for the master of a busyCluster.

// asWaitProbe is a variable with a master's address. It turns the test binary into a probe, because a goroutine beside thousands of busy
// agents would measure their load.
const asWaitProbe = "PROFFER_TEST_WAIT_PROBE"

const probePause = 20 * time.Millisecond

// waits has the longest waits that a probe has seen. A master could favour either kind of call, so it times both.
type waits struct{ operator, scheduler time.Duration }

func init() {
	if address := os.Getenv(asWaitProbe); address != "" {
		runWaitProbe(address)
		os.Exit(0)
	}
}

func startWaitProbe(b *testing.B, address string) (stop func() waits) {
	probe := exec.CommandContext(b.Context(), os.Args[0])
	probe.Env = append(os.Environ(), asWaitProbe+"="+address)
	probe.Stderr = os.Stderr
	probe.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	pipe, err := probe.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, probe.Start())

	out := bufio.NewReader(pipe)
	_, err = out.ReadString('\n')
	require.NoError(b, err, "the probe did not start")

	return func() (longest waits) {
		require.NoError(b, probe.Process.Signal(syscall.SIGTERM))
		_, err := fmt.Fscan(out, &longest.operator, &longest.scheduler)
		require.NoError(b, err)
		require.NoError(b, probe.Wait())
		return longest
	}
}

// runWaitProbe repeats two cheap calls until SIGTERM, and prints their longest waits in nanoseconds.
func runWaitProbe(address string) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	fmt.Println("ready")

	var longest waits
	var probes sync.WaitGroup
	probes.Go(func() { longest.operator = longestWait(ctx, func() { readWeights(address) }) })
	probes.Go(func() { longest.scheduler = probeAsScheduler(ctx, address) })
	probes.Wait()

	fmt.Println(longest.operator.Nanoseconds(), longest.scheduler.Nanoseconds())
}

// longestWait repeats a call until ctx ends. It waits for the last call, too.
func longestWait(ctx context.Context, call func()) (longest time.Duration) {
	for ctx.Err() == nil {
		began := time.Now()
		call()
		longest = max(longest, time.Since(began))

		time.Sleep(probePause)
	}
	return longest
}

func readWeights(address string) {
	for !answersWeights(address) {
		time.Sleep(probePause) // a new master does not lead yet
	}
}

// answersWeights uses plain HTTP, because mesosv1.Client would give up during a long stall.
func answersWeights(address string) bool {
	answer, err := http.Get("http://" + address + "/weights")
	if err != nil {
		log.Panic(err)
	}
	defer answer.Body.Close()

	_, err = io.Copy(io.Discard, answer.Body)
	return err == nil && answer.StatusCode == http.StatusOK
}

// probeAsScheduler subscribes a framework that wants no offers, and returns the longest wait of its subscription or a reconciliation.
func probeAsScheduler(ctx context.Context, address string) time.Duration {
	readWeights(address) // else the driver's backoff would count

	roles := []role.Name{"probe"}
	info := msg.FrameworkInfo{Name: "probe", User: "probe", Roles: roles, FailoverTimeout: time.Hour}
	cfg := framework.SchedulerConfig{Framework: info, Suppressed: roles}
	options := []host.Option{host.As("probe"), host.Leader(msg.Node(address)), host.Observe(func(host.Observation) {})}

	s := &probeScheduler{answered: make(chan struct{}, 1)}
	node, err := host.OpenScheduler(context.Background(), httplink.New(httplink.Config{}), cfg, s, options...)
	if err != nil {
		log.Panic(err)
	}

	var running sync.WaitGroup
	running.Go(func() { _ = node.Run(context.Background()) }) // a driver that has failed shows as a call without an answer
	defer running.Wait()
	defer node.Driver().Stop(false)

	return longestWait(ctx, func() { s.reconcile(node.Driver()) })
}

// A probeScheduler asks for the states of unknown tasks, one at a time. It asks again after each subscription, because a driver drops the
// calls before.
type probeScheduler struct {
	framework.NopScheduler
	answered chan struct{}

	mu      sync.Mutex
	calls   int
	awaited msg.TaskID // "": none
}

// reconcile returns when the master has answered.
func (s *probeScheduler) reconcile(d framework.Driver) {
	s.mu.Lock()
	s.calls++
	s.awaited = msg.TaskID(fmt.Sprint("task-", s.calls))
	s.mu.Unlock()

	s.ask(d)
	select {
	case <-s.answered:
	case <-time.After(10 * time.Minute):
		log.Panic("the master does not answer the probe's scheduler")
	}
}

// ask names an unknown agent, so that the master need not wait for agents that may return.
func (s *probeScheduler) ask(d framework.Driver) {
	s.mu.Lock()
	task := s.awaited
	s.mu.Unlock()

	if task != "" {
		_ = d.Reconcile(msg.TaskRef{Task: task, Agent: "unknown"})
	}
}

func (s *probeScheduler) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.ask(d)
}

func (s *probeScheduler) Reregistered(d framework.Driver, _ msg.MasterInfo) { s.ask(d) }

func (s *probeScheduler) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if status.Task == s.awaited {
		s.awaited = ""
		s.answered <- struct{}{}
	}
}
