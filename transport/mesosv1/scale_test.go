package mesosv1_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Many schedulers each run tasks, one after another. One that misses an event waits for ever.
func TestManySubscriptions(t *testing.T) {
	long.Only(t, "needs many agents")
	const tasks = 5 // of each scheduler
	schedulers, agents := long.Or(t, 1000, 20), long.Or(t, 5000, 100)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	network := inproc.NewLive(inproc.Config{})
	api, node, err := wrapped(ctx, network, master.Config{}, mesosv1.Options{})
	require.NoError(t, err)
	server := httptest.NewServer(api)
	defer server.Close()
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = node.Run(ctx) })
	require.Eventually(t, node.Leading, waitFor, tick)
	work := t.TempDir()
	for i := range agents {
		running.Go(func() {
			dir := filepath.Join(work, fmt.Sprint(i)) // in a common one, each agent would sweep the sandboxes of all
			cfg := agent.Config{WorkDir: dir, Info: msg.AgentInfo{Hostname: fmt.Sprint("host-", i), IP: "127.0.0.1", Port: 5051, Resources: resource.MustParse("cpus:1;mem:1024")}}
			_ = host.RunAgent(ctx, network, cfg, host.Executors{"true": func(host.StartInfo) framework.Executor { return &runner{ends: msg.TaskFinished} }})
		})
	}

	began := time.Now()
	client := mesosv1.Client{URL: server.URL, HTTP: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}}
	ended := make(chan error, schedulers)
	for i := range schedulers {
		go func() { ended <- scheduleTasks(ctx, &client, role.Name(fmt.Sprint("role-", i)), tasks) }()
	}
	for range schedulers {
		require.NoError(t, <-ended)
	}
	t.Logf("%d schedulers ran %d tasks on %d agents in %v", schedulers, schedulers*tasks, agents, time.Since(began))
}

// scheduleTasks is a scheduler that launches a task on each offer until it has launched n, and returns when all have run and finished.
// It stays subscribed until ctx ends, and has a failover timeout: the master tells every agent of each framework that it removes.
func scheduleTasks(ctx context.Context, client *mesosv1.Client, r role.Name, n int) error {
	s, err := client.Subscribe(ctx, msg.Subscribe{Framework: msg.FrameworkInfo{Name: string(r), User: "u", Roles: []role.Name{r},
		FailoverTimeout: time.Hour}})
	if err != nil {
		return err
	}
	launched, finished := 0, 0
	seen := map[msg.TaskID][]msg.UUID{}
	for finished < n {
		m, err := s.Next()
		if err != nil {
			return fmt.Errorf("%s has launched %d tasks, of which %d have finished: %w", r, launched, finished, err)
		}
		switch m := m.(type) {
		case msg.Offers:
			for _, o := range m.Offers {
				call := msg.Accept{Offers: []msg.OfferID{o.ID}, Filters: msg.Filters{None: true}}
				if launched == n {
					call.Filters = msg.Filters{Refuse: time.Hour}
				} else {
					launched++
					call.Operations = []msg.Operation{msg.Launch(msg.TaskInfo{ID: msg.TaskID(fmt.Sprint(launched)), Name: "t", Agent: o.Agent, Resources: o.Resources,
						Executor: &msg.ExecutorInfo{ID: "true", Command: &msg.CommandInfo{Value: "true"}}})}
				}
				if err := s.Call(ctx, call); err != nil {
					return err
				}
			}
			if launched == n {
				if err := s.Call(ctx, msg.Suppress{}); err != nil {
					return err
				}
			}
		case msg.Update:
			u := m.Status
			if !slices.Contains(seen[u.Task], u.UUID) { // an update comes again if its acknowledgement takes long
				if want := []msg.TaskState{msg.TaskRunning, msg.TaskFinished}; u.State != want[len(seen[u.Task])] {
					return fmt.Errorf("task %s of %s is %s after %d updates: %s", u.Task, r, u.State, len(seen[u.Task]), u.Message)
				}
				if seen[u.Task] = append(seen[u.Task], u.UUID); u.State == msg.TaskFinished {
					finished++
				}
			}
			if err := s.Call(ctx, msg.Acknowledge{Agent: u.Agent, Task: u.Task, UUID: u.UUID}); err != nil {
				return err
			}
		}
	}
	return nil
}

// A subscription to which nothing is sent costs at most 64 KiB, with all that net/http and the master hold for it.
func TestMemoryOfSubscriptions(t *testing.T) {
	long.Only(t, "needs many subscriptions")
	n := long.Or(t, 1000, 200)
	c := newCluster(t, "cpus:1", mesosv1.Options{})
	var answer [4096]byte
	open := func() {
		conn, err := net.Dial("tcp", c.Listener.Addr().String())
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		_, err = fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", path, len(subscribe), subscribe)
		require.NoError(t, err)
		size, err := conn.Read(answer[:])
		require.NoError(t, err)
		require.Contains(t, string(answer[:size]), "HTTP/1.1 200 ")
	}
	open() // so that what is there once does not count
	before := memory()
	for range n - 1 {
		open()
	}
	each := (memory() - before) / (n - 1)
	t.Logf("%d bytes each", each)
	require.Less(t, each, 64<<10)
}

// memory is what the program holds, stacks included.
func memory() int {
	runtime.GC()
	runtime.GC() // stacks shrink by half each time
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapInuse + m.StackInuse)
}
