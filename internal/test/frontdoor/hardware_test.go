package frontdoor_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// showGPUs sets the variables that confine a process to some devices. Without arguments it sees all.
func showGPUs(t *testing.T, nameAndValue ...string) {
	for _, name := range []string{"CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES"} {
		t.Setenv(name, "")
		require.NoError(t, os.Unsetenv(name))
	}
	if nameAndValue != nil {
		t.Setenv(nameAndValue[0], nameAndValue[1])
	}
}

const holdGPUs proffer.Func[int, []string] = "holdGPUs"

func addGPUs(c *proffer.Cluster, name, count string) (*host.AgentNode, error) {
	hold := func(ctx context.Context, _ int) ([]string, error) {
		time.Sleep(time.Minute)
		return proffer.CallOf(ctx).GPUs, nil
	}
	return c.AddAgent(proffer.Agent{Name: name, Resources: "cpus:8;gpus:" + count}, holdGPUs.Executor(hold))
}

// gpusOfCalls makes concurrent calls with these needs, and returns the devices of all.
func gpusOfCalls(t *testing.T, c *proffer.Cluster, needs ...string) (all []string) {
	results := make(chan []string)
	for _, text := range needs {
		go func() {
			devices, err := holdGPUs.Do(t.Context(), c.Jobs(), queue.Job{Needs: resource.MustParse(text)}, 0)
			if err != nil {
				t.Error(err)
			}
			results <- devices
		}()
	}

	for range needs {
		all = append(all, <-results...)
	}
	slices.Sort(all)
	return all
}

func TestCallsGetTheirOwnGPUs(t *testing.T) {
	showGPUs(t)

	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		for name, count := range map[string]string{"a": "2", "b": "2"} {
			_, err := addGPUs(c, name, count)
			require.NoError(t, err)
		}

		const one = "cpus:1;gpus:1"
		require.Equal(t, []string{"0", "1", "2", "3"}, gpusOfCalls(t, c, one, one, one, one))
		require.Len(t, gpusOfCalls(t, c, "cpus:1;gpus:2"), 2)
		require.Empty(t, gpusOfCalls(t, c, "cpus:1"))
	})
}

func TestAgentsOfferOnlyVisibleGPUs(t *testing.T) {
	showGPUs(t, "CUDA_VISIBLE_DEVICES", "3,5,7")

	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		first, err := addGPUs(c, "a", "2")
		require.NoError(t, err)
		require.Equal(t, []string{"3", "5"}, gpusOfCalls(t, c, "cpus:1;gpus:2"))

		_, err = addGPUs(c, "b", "2")
		require.ErrorContains(t, err, "has only 1 for it")
		_, err = addGPUs(c, "a", "1")
		require.ErrorContains(t, err, "its own Name")

		// Neither an agent that has failed to start nor one that has ended keeps its devices.
		require.NoError(t, first.StopInOrder(t.Context()))
		_, err = addGPUs(c, "a", "3")
		require.NoError(t, err)
	})
}

func TestHiddenGPUsAreRefused(t *testing.T) {
	for _, name := range []string{"CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES"} {
		showGPUs(t, name, "")

		synctest.Test(t, func(t *testing.T) {
			c := start(t, proffer.Config{})
			_, err := addGPUs(c, "a", "1")
			require.ErrorContains(t, err, name)
			_, err = addGPUs(c, "a", "0")
			require.NoError(t, err)
		})
	}
}

// addPorts adds an agent, and returns all its ports.
func addPorts(t *testing.T, c *proffer.Cluster, a proffer.Agent) (*host.AgentNode, string) {
	node, err := c.AddAgent(a)
	require.NoError(t, err)

	var ports resource.Ranges
	require.NoError(t, node.Do(t.Context(), func(m *agent.Machine) { ports, _ = m.Total().Ranges("ports") }))
	return node, ports.String()
}

func TestAgentsOfferDifferentPorts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		first, ports := addPorts(t, c, proffer.Agent{Name: "first"})
		require.Equal(t, "[31000-32000]", ports)

		for i, step := range []struct{ stated, want string }{
			{"", "[30900-30999]"},
			{"ports:[30850-30850]", "[30850-30850]"},
			{"cpus:1", "[30700-30799]"},
			{"ports:[]", "[]"},
			{"ports:[31000-32000]", "[31000-32000]"},
		} {
			_, ports = addPorts(t, c, proffer.Agent{Name: fmt.Sprint(i), Resources: step.stated})
			require.Equal(t, step.want, ports, step.stated)
		}

		require.NoError(t, first.StopInOrder(t.Context()))
		_, ports = addPorts(t, c, proffer.Agent{Name: "first"})
		require.Equal(t, "[30600-30699]", ports, "another agent still has its former ones")
	})
}

func TestEndedAgentFreesItsPorts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, proffer.Config{})
		for range 2 {
			node, ports := addPorts(t, c, proffer.Agent{Name: "a"})
			require.Equal(t, "[31000-32000]", ports)
			require.NoError(t, node.StopInOrder(t.Context()))
		}
	})
}

func TestStoredAgentKeepsItsReservedPorts(t *testing.T) {
	stored := proffer.Agent{Name: "stored", Dir: t.TempDir()}
	reserved, err := resource.MustParse("ports:[31000-31000]").PushReservation(resource.Reservation{Type: resource.Dynamic, Role: "db"})
	require.NoError(t, err)

	synctest.Test(t, func(t *testing.T) {
		before := start(t, proffer.Config{})
		addPorts(t, before, stored)
		reserve := msg.ChangeAgent{Agent: "stored", Op: reservation.Reserve{Resources: reserved}, Wait: true}
		require.NoError(t, before.Master().Operate(t.Context(), "", reserve))
		require.NoError(t, before.Close())

		after := start(t, proffer.Config{})
		addPorts(t, after, proffer.Agent{Name: "other"})
		_, ports := addPorts(t, after, stored)
		require.Equal(t, "[30900-31000]", ports)
	})
}
