//go:build unix

package command

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os/user"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// checkedServers launches the tasks a and b, with the ports 31000 and 31001. A server of the test answers their readiness checks.
type checkedServers struct {
	framework.NopScheduler
	checkPort int
	launched  bool
	failures  atomic.Int32 // updates that report one
}

func (s *checkedServers) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if s.launched {
		return
	}
	s.launched = true

	p := framework.Plan(d, offers[0])
	for i, name := range []string{"a", "b"} {
		check := msg.CheckInfo{HTTP: &msg.HTTPCheck{Port: s.checkPort, Path: "/" + name}, Delay: 1, Interval: 20 * time.Millisecond}
		p.Launch(msg.TaskInfo{
			ID:          msg.TaskID(name),
			Name:        name,
			Resources:   resource.MustParse(fmt.Sprintf("cpus:1;mem:32;ports:[%d-%[1]d]", 31000+i)),
			Command:     &msg.CommandInfo{Shell: true, Value: "exec sleep 600"},
			HealthCheck: &msg.HealthCheckInfo{CheckInfo: check, Failures: msg.NeverKill},
		})
	}
	_ = p.Answer() // a failure shows as tasks that never run
}

func (s *checkedServers) StatusUpdate(_ framework.Driver, status msg.TaskStatus) {
	if status.Healthy != nil && !*status.Healthy {
		s.failures.Add(1)
	}
}

// startCheckedServers starts the framework "web" of ann. The checks of the tasks in broken get the status 500.
func (l *lab) startCheckedServers(protobuf bool, broken *sync.Map) *checkedServers {
	checks := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, fails := broken.Load(strings.TrimPrefix(r.URL.Path, "/")); fails {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	l.Cleanup(checks.Close)

	me, err := user.Current()
	require.NoError(l, err)

	s := &checkedServers{checkPort: checks.Listener.Addr().(*net.TCPAddr).Port}
	client := &mesosv1.Client{URL: l.url, User: "ann", Password: "s", Protobuf: protobuf}
	info := msg.FrameworkInfo{Name: "web", User: me.Username, Roles: []role.Name{"lab"}}

	var running sync.WaitGroup
	running.Go(func() { _ = host.RunScheduler(l.Context(), client, info, s) })
	l.Cleanup(running.Wait)
	return s
}

// awaitHealth waits until ps --json has this health for the running tasks a and b.
func (l *lab) awaitHealth(a, b bool) {
	l.Helper()
	type row struct {
		ID, State string
		Healthy   *bool
	}

	want := map[string]bool{"a": a, "b": b}
	require.Eventually(l, func() bool {
		matches := 0
		for _, t := range rowsOf[row](l, "ps") {
			if t.State == "running" && t.Healthy != nil && *t.Healthy == want[t.ID] {
				matches++
			}
		}
		return matches == len(want)
	}, time.Minute, 10*time.Millisecond)
}

func TestCommandsShowUnhealthyTasks(t *testing.T) {
	long.OrRace(t)
	for _, protobuf := range []bool{false, true} {
		t.Run(fmt.Sprint("protobuf=", protobuf), func(t *testing.T) {
			var broken sync.Map
			l := newLab(t, 1)
			servers := l.startCheckedServers(protobuf, &broken)

			requireAddresses := func(want, warning string) {
				t.Helper()
				status, out, told := l.as("ann", "", "address web")
				require.Zero(t, status)
				require.Regexp(t, want, out)
				require.Equal(t, warning, told)
			}
			const both = `^\S+:3100[01]\n\S+:3100[01]\n$`

			l.awaitHealth(true, true)
			requireAddresses(both, "")
			require.Regexp(t, `^a is running on \S+\n$`, l.do("why a"))
			require.NotContains(t, l.do("ps"), "unhealthy")

			broken.Store("a", true)
			l.awaitHealth(false, true)
			requireAddresses(`^\S+:31001\n$`, "")
			require.Regexp(t, `^a is running on \S+, but is unhealthy: its health check failed: port \d+ answers 500 `, l.do("why a"))
			require.Regexp(t, `(?m)^a +a +unhealthy `, l.do("ps"))
			require.Regexp(t, `(?m)^b +b +running `, l.do("ps"))

			_, withoutCause, _ := l.as("bob", "", "why a")
			require.Regexp(t, `^a is running on \S+, but is unhealthy\n$`, withoutCause)

			broken.Store("b", true)
			l.awaitHealth(false, false)
			requireAddresses(both, "proffer address: warning: all tasks of \"web\" are unhealthy; proffer why has the causes\n")

			broken.Clear()
			l.awaitHealth(true, true)
			require.EqualValues(t, 2, servers.failures.Load(), "one update for each change")
		})
	}
}

func TestGentleDrainNamesWhatItWaitsFor(t *testing.T) {
	l := newLab(t, 1)
	l.start("shop", "job", "server")

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	var told sharedBuffer
	var draining sync.WaitGroup
	args := []string{"drain", "--wait", "S0", "--master", l.url, "--credentials", l.dir + "/ann"}
	draining.Go(func() { cli.Run(commands, cli.Call{Args: args, Stdout: &told, Stderr: &told, Ctx: ctx}) })

	awaitLastLine := func(want string) {
		t.Helper()
		require.Eventually(t, func() bool { return strings.HasSuffix(told.String(), want+"\n") }, time.Minute, 10*time.Millisecond, "%s", &told)
	}
	awaitLastLine("waiting for job, server")
	l.end("job")
	awaitLastLine("waiting for server")

	interrupt()
	draining.Wait()
	require.Equal(t, 1, strings.Count(told.String(), "services never finish: to move them, drain without --wait, or schedule maintenance"))
}
