// On Windows, volumes need Developer Mode, and an Example cannot skip itself.

//go:build !windows

package proffer_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
)

// stage is a scheduler that runs a task on a volume, and stops when the task has finished. It retries a failed or lost task.
type stage struct {
	framework.NopScheduler
	executor msg.ExecutorID
	volume   framework.Volume
	task     msg.TaskID // empty while there is no task
	launches int
	home     string // the machine of the first launch; elsewhere a retry would create a second volume
	finished bool
}

func (s *stage) Registered(d framework.Driver, _ offer.FrameworkID, _ msg.MasterInfo) {
	s.reconcile(d.(framework.HostDriver))
}

// reconcile asks for the task every minute, because its launch and its updates can get lost.
func (s *stage) reconcile(d framework.HostDriver) {
	if s.task != "" {
		check(d.Reconcile(msg.TaskRef{Task: s.task}))
	}
	d.After(time.Minute, func() { s.reconcile(d) })
}

func (s *stage) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		p := framework.Plan(d, o)
		p.RefuseFor = time.Minute
		id := msg.TaskID(fmt.Sprint("task-", s.launches+1))
		task := msg.TaskInfo{ID: id, Resources: resource.MustParse("cpus:1;mem:128"), Executor: &msg.ExecutorInfo{ID: s.executor}}
		if s.task == "" && (s.home == "" || s.home == o.Hostname) && p.Launch(task, s.volume) {
			s.task, s.launches, s.home = id, s.launches+1, o.Hostname
		}
		check(p.Answer())
	}
}

func (s *stage) StatusUpdate(d framework.Driver, u msg.TaskStatus) {
	if u.Task != s.task || !u.State.Terminal() {
		return
	}

	fmt.Printf("%s %s: %s%s\n", s.executor, u.State, u.Data, u.Message)
	if u.State == msg.TaskFinished {
		s.finished = true
		d.Stop(false) // also kills a lost task that has come back
	} else {
		s.task = ""
	}
}

// cleaner is a scheduler that releases its role's volume and reservation, and stops when the agent has confirmed that.
type cleaner struct{ framework.NopScheduler }

func (cleaner) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, o := range offers {
		release := framework.Release(o.Resources.ReservedTo(o.Role)) // if this gets lost, the volume is offered again
		if len(release) > 0 {
			release[len(release)-1].ID = msg.OperationID(o.ID) // asks for an update
		}
		check(framework.Answer(d, framework.Reply{Operations: release}, o))
	}
}

func (cleaner) OperationUpdate(d framework.Driver, u msg.OperationStatus) {
	if u.State == msg.OperationFinished {
		fmt.Println("cleaner", u.State)
		d.Stop(false)
	}
}

// One framework creates a shared volume, and writes a file into it. Another one reads the file, and a third releases the volume.
func Example_sharedVolume() {
	dir, err := os.MkdirTemp("", "agent")
	check(err)
	defer os.RemoveAll(dir)

	c, err := proffer.Start(proffer.Config{})
	check(err)
	defer c.Close()

	_, err = c.AddAgent(proffer.Agent{Name: "agent-1", Resources: "cpus:4;mem:1024;disk:1024", Dir: dir}, host.Executors{
		"producer": host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
			dir, err := host.Sandbox(ctx)
			if err != nil {
				return nil, err
			}
			return []byte("written"), os.WriteFile(filepath.Join(dir, "data", "answer"), []byte("42"), 0o600)
		}),
		"consumer": host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
			dir, err := host.Sandbox(ctx)
			if err != nil {
				return nil, err
			}
			return os.ReadFile(filepath.Join(dir, "data", "answer"))
		}),
	})
	check(err)

	info := msg.FrameworkInfo{Name: "pipe", Roles: []role.Name{"pipe"}, Capabilities: msg.Capabilities{SharedResources: true}}
	producer := &stage{executor: "producer", volume: framework.Volume{ID: "data", MiB: 100, Shared: true}}
	consumer := &stage{executor: "consumer", volume: framework.Volume{ID: "data"}}
	check(c.RunScheduler(context.Background(), info, producer))
	check(c.RunScheduler(context.Background(), info, consumer))
	check(c.RunScheduler(context.Background(), info, cleaner{}))
	// Output:
	// producer TASK_FINISHED: written
	// consumer TASK_FINISHED: 42
	// cleaner OPERATION_FINISHED
}
