package mesosv1test_test

import (
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// A framework in Python keeps a server running, whatever fails.
func TestPythonFramework(t *testing.T) {
	long.Only(t, "starts Python")
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("there is no python3 here")
	}
	c := mesosv1test.New(t, offertest.WithAgents(2, "cpus:1;mem:512"))
	supervisor := exec.Command(python, "testdata/supervisor.py", strings.TrimPrefix(c.URL(), "http://"))
	require.NoError(t, supervisor.Start())
	defer func() {
		_ = supervisor.Process.Kill()
		_ = supervisor.Wait()
	}()
	c.AwaitTask("server-1", msg.TaskRunning)

	c.Fail("server-1", "out of memory")
	c.AwaitTask("server-2", msg.TaskRunning)

	c.KillAgent(agentOf(c, "server-2"))
	c.Advance(2 * time.Minute) // until the master gives the agent up
	c.AwaitTask("server-3", msg.TaskRunning)

	c.KillLeader()
	c.StartMaster()
	c.Advance(time.Minute) // until the agent is back
	c.AwaitTask("server-3", msg.TaskRunning)
	c.Fail("server-3", "out of memory")
	c.AwaitTask("server-4", msg.TaskRunning)
}

// A framework in Python gets the same random faults as one in Go.
func TestPythonFrameworkUnderFaults(t *testing.T) {
	long.Only(t, "starts Python for each run")
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("there is no python3 here")
	}
	mesosv1test.CheckScheduler(t, func(ctx context.Context, c *mesosv1test.Cluster) func() error {
		go exec.CommandContext(ctx, python, "testdata/supervisor.py", strings.TrimPrefix(c.URL(), "http://")).Run()
		return oneServer(c)
	}, offertest.WithRuns(long.OrMore(t, 40, long.Or(t, 8, 1))))
}

// agentOf is where a task runs.
func agentOf(c *mesosv1test.Cluster, id msg.TaskID) (agent msg.Node) {
	c.Do(func(o *offertest.Cluster) { agent = o.Task(id).Agent })
	return agent
}
