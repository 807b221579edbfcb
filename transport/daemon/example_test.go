package daemon_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// A master with TLS, access lists and a standby. The second daemon takes over when the first one ends; usually it is a second process.
func ExampleStartMaster() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	users, err := mesosv1.ReadCredentials("testdata/credentials")
	if err != nil {
		log.Fatal(err)
	}
	rules, err := acl.Parse([]byte(`{"run_tasks": [{"principals": {"type": "NONE"}, "users": {"values": ["root"]}}]}`))
	if err != nil {
		log.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "registry")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	cfg := daemon.MasterConfig{RegistryDir: dir, Server: daemon.Server{
		Listen: "localhost:0", CertFile: "testdata/localhost.pem", Log: slog.Default(),
		Access: mesosv1.Access{Credentials: users}, Authorize: rules.Authorize,
	}}
	for range 2 {
		master, err := daemon.StartMaster(ctx, cfg)
		if err != nil {
			log.Fatal(err)
		}
		defer master.Stop(ctx)
		fmt.Println(master.Status().State)
	}
	// A service would now wait: <-ctx.Done().

	// Output:
	// leading
	// standby
}

// oneAgentAtATime is a policy that offers at most one agent in each run.
type oneAgentAtATime struct{}

func (oneAgentAtATime) Plan(c *offer.Cycle) {
	for g := range c.Agents() {
		c.FillGuarantees(g)
		c.ShareOut(g)
		break
	}
}

// A local cluster with a policy of its own.
func ExampleStartLocal() {
	ctx := context.Background()
	cluster, err := daemon.StartLocal(ctx, daemon.LocalConfig{
		Agents:    2,
		Worker:    daemon.Worker{Resources: "cpus:2;mem:1024;disk:100"},
		Allocator: offer.Config{Policy: oneAgentAtATime{}},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Stop(ctx)

	client := mesosv1.Client{URL: cluster.Status().URL}
	stream, err := client.Subscribe(ctx, msg.Subscribe{Framework: msg.FrameworkInfo{Name: "hello", User: "nobody", Roles: []role.Name{"*"}}})
	for err == nil {
		var m msg.Message
		m, err = stream.Next()
		if o, ok := m.(msg.Offers); ok {
			fmt.Println(len(o.Offers), "of", len(cluster.Status().Agents), "agents is offered")
			err = stream.Close()
			break
		}
	}
	if err != nil {
		log.Fatal(err)
	}
	// Output: 1 of 2 agents is offered
}
