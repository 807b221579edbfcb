package frontdoor_test

import (
	"context"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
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
