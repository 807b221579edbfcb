//go:build unix

package command

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
)

// docs/reservations.md §3, §4: a volume is a directory of the agent. Its files outlive tasks and a crash of the agent, two tasks share
// them, and only DESTROY removes them.
func TestVolumesOutliveTheirAgent(t *testing.T) {
	long.Only(t, "restarts an agent")
	disk := resource.Resource{Name: "disk", Kind: resource.KindScalar, Scalar: 10_000,
		Reservations: []resource.Reservation{{Type: resource.Dynamic, Role: "dev", Principal: new("ann")}}}
	reserved, err := resource.New(disk)
	require.NoError(t, err)
	disk.Shared, disk.Disk = true, &resource.Disk{Persistence: &resource.Persistence{ID: "data", Principal: new("ann")},
		Volume: &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite}}
	volume, err := resource.New(disk)
	require.NoError(t, err)

	c := startLasting(t)
	// use answers offers until one has what the operation needs.
	use := func(needs resource.Resources, op msg.Operation) {
		o := c.offer(t)
		for ; !o.Resources.Contains(needs); o = c.offer(t) {
			require.NoError(t, c.stream.Call(t.Context(), msg.Decline{Offers: []msg.OfferID{o.ID}, Filters: msg.Filters{None: true}}))
		}
		c.accept(t, o, op)
	}
	run := func(commands map[msg.TaskID]string) {
		var tasks []msg.TaskInfo
		for id, line := range commands {
			tasks = append(tasks, msg.TaskInfo{ID: id, Name: string(id), Agent: offer.AgentID(c.id),
				Resources: resource.MustParse("cpus:0.1;mem:32").Add(volume), Command: &msg.CommandInfo{Value: line, Shell: true}})
		}
		use(resource.MustParse("cpus:1;mem:256").Add(volume), msg.Launch(tasks...))
		for id := range commands {
			c.until(t, func() bool { return c.states[id].State.Terminal() })
			require.Equal(t, msg.TaskFinished, c.states[id].State, c.states[id].Message)
		}
	}
	use(resource.MustParse("disk:10"), msg.Reserve(reserved))
	use(reserved, msg.Create(volume))
	run(map[msg.TaskID]string{"writes": "echo hello >data/first"})

	require.NoError(t, c.agent.Process.Kill())
	require.Error(t, c.agent.Wait())
	c.start(t)
	// The answer to this call comes after the master has rescinded the offers of the time before the crash.
	require.NoError(t, c.stream.Call(t.Context(), msg.Reconcile{Tasks: []msg.TaskRef{{Task: "none"}}}))
	c.until(t, func() bool { return c.states["none"].Task != "" })
	run(map[msg.TaskID]string{"copies": "cp data/first data/second", "waits": "until grep -s hello data/second; do sleep 0.02; done"})
	dir := filepath.Join(c.dir, "agent/volumes/roles/dev/data")
	require.FileExists(t, dir+"/second")

	use(volume, msg.Destroy(volume))
	require.Eventually(t, func() bool { _, err := os.Stat(dir); return os.IsNotExist(err) }, time.Minute, 10*time.Millisecond)
	c.agent.finish(t)
}
