// On Windows, volumes need Developer Mode, and an Example cannot skip itself.

//go:build !windows

package replicas_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

// A database of three nodes. Each has a volume, in the directory "data" of its sandbox, and always returns to it.
func Example_database() {
	dir, err := os.MkdirTemp("", "db")
	check(err)
	defer os.RemoveAll(dir)

	cluster, err := proffer.Start(proffer.Config{Dir: filepath.Join(dir, "master")})
	check(err)
	defer cluster.Close()

	for _, name := range []string{"a", "b", "c"} {
		agent := proffer.Agent{Name: name, Dir: filepath.Join(dir, name), Resources: "cpus:4;mem:4096;disk:2000"}
		_, err := cluster.AddAgent(agent, host.Executors{"node": host.Func(serve)})
		check(err)
	}

	service, err := replicas.Open(filepath.Join(dir, "db.json"), replicas.Config{
		Name:      "db",
		Count:     3,
		MaxPer:    map[string]int{"hostname": 1},
		Needs:     resource.MustParse("cpus:2;mem:1024"),
		VolumeMiB: 1000,
		Task: func(r replicas.Replica) msg.TaskInfo {
			return msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "node"}, Data: fmt.Append(nil, "node-id=", r.Index)}
		},
	})
	check(err)
	go func() { check(cluster.RunScheduler(context.Background(), service.Framework(), service)) }()

	for _, r := range await(service, 3) {
		fmt.Println("node", r.Index, "is", r.State)
	}
	// Output:
	// node 0 is running
	// node 1 is running
	// node 2 is running
}
