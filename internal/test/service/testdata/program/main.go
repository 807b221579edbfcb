// This program is a server or a worker of the manual's service. It uses only released names, so that it builds with the release, too.
// It stops in order at the end of its input.
//
//	program DIR server
//	program DIR FUNCTION
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/dirstore"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/offer/registry/filestore"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/stream"
)

func main() {
	must(os.Chdir(os.Args[1]))
	if name := os.Args[2]; name == "server" {
		runServer()
	} else {
		runWorker(name)
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// runServer makes a call for each line "TENANT FUNCTION INPUT", and prints a line with its result.
func runServer() {
	ctx, stop := context.WithCancel(context.Background())
	network := listen()

	store, err := filestore.Open("server")
	must(err)
	defer store.Close()

	jobs, err := batch.New(batch.Config{})
	must(err)

	var running sync.WaitGroup
	cfg := master.Config{}
	info := msg.FrameworkInfo{ID: "jobs", Name: "jobs", Checkpoint: true, FailoverTimeout: time.Hour}
	running.Go(func() { must(host.RunMaster(ctx, network, cfg, host.WithStore(store))) })
	running.Go(func() { must(host.RunScheduler(ctx, network, info, jobs)) })

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		go call(jobs, words[0], words[1], words[2])
	}

	stop()
	running.Wait()
}

func listen() *stream.Transport {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	must(os.WriteFile("address.new", []byte(listener.Addr().String()), 0o600))
	must(os.Rename("address.new", "address"))

	network := stream.New(nil)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go network.Serve(stream.Framed(conn), "")
		}
	}()
	return network
}

func call(jobs *batch.Scheduler, tenant, function, input string) {
	job := queue.Job{Role: role.Name(tenant), Needs: resource.MustParse("cpus:1;mem:32")}
	if strings.HasPrefix(input, "row-") {
		job.ID = queue.JobID(input)
		job.Key = input
	}
	if row, ok := strings.CutPrefix(input, "after-"); ok {
		job.Key = row
	}

	task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: msg.ExecutorID(function)}, Data: []byte(input)}
	result, err := jobs.Do(context.Background(), job, task)

	var failure *batch.JobError
	switch {
	case err == nil:
		fmt.Println(string(result))
	case errors.As(err, &failure) && failure.Last.Reason == batch.ReasonTooManyStarts:
		fmt.Println(input, "was given up")
	case !errors.Is(err, batch.ErrEnded):
		fmt.Printf("%s: %q\n", input, err)
	}
}

// runWorker has the function with its name, and "common".
func runWorker(name string) {
	store, err := dirstore.Open(name)
	must(err)
	defer store.Close()

	cfg := agent.Config{Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:8;mem:256")}}
	functions := host.Executors{name: host.Func(work), "common": host.Func(work)}
	worker, err := host.OpenAgent(context.Background(), stream.New(dial), cfg, functions, host.WithCheckpoint(store))
	must(err)

	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)

		grace, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = worker.StopInOrder(grace)
	}()
	must(worker.Run(context.Background()))
}

func dial(ctx context.Context, _ msg.Node) (stream.Stream, error) {
	address, err := os.ReadFile("address")
	if err != nil {
		return stream.Stream{}, err
	}

	conn, err := new(net.Dialer).DialContext(ctx, "tcp", string(address))
	return stream.Framed(conn), err
}

// work returns its input. The input "row-N" prints a line, and waits for a file with that name. The input "after-row-N" has the same
// key, and fails without that file.
func work(ctx context.Context, task msg.TaskInfo) ([]byte, error) {
	switch input := string(task.Data); {
	case input == "crash":
		os.Exit(3)
	case input == "labels":
		for _, label := range task.Labels {
			if label.Value == nil {
				return nil, fmt.Errorf("the label %s has no value", label.Key)
			}
		}
	case strings.HasPrefix(input, "after-"):
		if _, err := os.Stat(strings.TrimPrefix(input, "after-")); err != nil {
			return nil, errors.New("it runs beside another job with its key")
		}
	case strings.HasPrefix(input, "row-"):
		fmt.Println(input, "has started")
		for _, err := os.Stat(input); err != nil && ctx.Err() == nil; _, err = os.Stat(input) {
			time.Sleep(20 * time.Millisecond)
		}
	}
	return task.Data, ctx.Err()
}
