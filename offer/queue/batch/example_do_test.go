package batch_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"sync"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

func shout(_ context.Context, task msg.TaskInfo) ([]byte, error) {
	return bytes.ToUpper(task.Data), nil
}

// row stands for a row of the program's own database.
type row struct {
	id     queue.JobID
	tenant role.Name
	task   msg.TaskInfo
}

func (r row) finish(result []byte, err error) { fmt.Println(r.id, string(result), err) }

// A master, a worker and a caller in one program. With package stream, each may run on another machine.
func ExampleScheduler_Do() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	tr := inproc.NewLive(inproc.Config{})
	m, err := host.OpenMaster(ctx, tr, master.Config{})
	if err != nil {
		log.Fatal(err)
	}
	go m.Run(ctx)
	machine := msg.AgentInfo{Hostname: "worker-1", Resources: resource.MustParse("cpus:4;mem:1024")}
	go host.RunAgent(ctx, tr, agent.Config{Info: machine}, host.Executors{"shout": host.Func(shout)})

	jobs, err := batch.New(batch.Config{})
	if err != nil {
		log.Fatal(err)
	}
	go host.RunScheduler(ctx, tr, msg.FrameworkInfo{Name: "jobs"}, jobs)

	needs := resource.MustParse("cpus:1;mem:64")
	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "shout"}, Data: []byte("hello")}
	result, err := jobs.Do(ctx, queue.Job{Role: "ann", Needs: needs}, task)
	fmt.Println(string(result), err)

	// Jobs that must survive the program are in its own table.
	unfinished := []row{{"order-17", "bob", task}}
	var calls sync.WaitGroup
	for _, r := range unfinished {
		calls.Go(func() {
			result, err := jobs.Do(context.Background(), queue.Job{ID: r.id, Role: r.tenant, Needs: needs}, r.task)
			if !errors.Is(err, batch.ErrEnded) {
				r.finish(result, err)
			}
		})
	}
	calls.Wait()
	// Output:
	// HELLO <nil>
	// order-17 HELLO <nil>
}
