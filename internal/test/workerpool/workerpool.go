// Package workerpool runs a service with tenants inside a test, for tests of what its operators see.
package workerpool

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Pool is a master, and the scheduler "images". The tenant gold has the weight 3. All ends with the test.
type Pool struct {
	t       *testing.T
	network *inproc.Network
	master  *host.MasterNode
	jobs    *batch.Scheduler
	running sync.WaitGroup
}

var quiet = host.WithLogger(slog.New(slog.DiscardHandler))

// Start returns a pool without workers.
func Start(t *testing.T) *Pool {
	p := &Pool{t: t, network: inproc.NewLive(inproc.Config{})}
	t.Cleanup(func() {
		p.running.Wait()
		_ = p.network.Close()
	})

	var err error
	cfg := master.Config{Weights: []role.Weight{{Role: "gold", Weight: 3}}}
	if p.master, err = host.OpenMaster(t.Context(), p.network, cfg, quiet); err != nil {
		t.Fatal(err)
	}
	p.running.Go(func() { _ = p.master.Run(t.Context()) })

	if err := p.master.Operate(t.Context(), "", msg.GetMaster{}); err != nil { // it waits for the lead
		t.Fatal(err)
	}

	if p.jobs, err = batch.New(batch.Config{}); err != nil {
		t.Fatal(err)
	}
	info := msg.FrameworkInfo{Name: "images", Roles: []role.Name{"*"}} // that role stays idle
	p.running.Go(func() { _ = host.RunScheduler(t.Context(), p.network, info, p.jobs, quiet) })
	return p
}

// Master returns the node of the master.
func (p *Pool) Master() *host.MasterNode { return p.master }

// AddWorker starts a worker with 8 cpus. Its functions, crop and resize, run until they are killed.
func (p *Pool) AddWorker(name string) {
	endless := host.Func(func(ctx context.Context, _ msg.TaskInfo) ([]byte, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})

	cfg := agent.Config{Node: msg.Node(name), Info: msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:8;mem:16384")}}
	functions := host.Executors{"crop": endless, "resize": endless}
	p.running.Go(func() { _ = host.RunAgent(p.t.Context(), p.network, cfg, functions, quiet) })
}

// Call makes so many calls of resize for a tenant. Each needs one cpu.
func (p *Pool) Call(tenant role.Name, calls int) {
	job := queue.Job{Role: tenant, Needs: resource.MustParse("cpus:1;mem:512")}
	for range calls {
		task := msg.TaskInfo{Executor: &msg.ExecutorInfo{ID: "e1", Name: "resize"}}
		p.running.Go(func() { _, _ = p.jobs.Do(p.t.Context(), job, task) })
	}
}

// Limit sets a tenant's limit, even below what it uses.
func (p *Pool) Limit(tenant role.Name, limit string) {
	config, err := quota.Parse(string(tenant), "", limit)
	if err == nil {
		err = p.master.Operate(p.t.Context(), "", msg.UpdateQuota{Configs: []quota.Config{config}, Force: true})
	}
	if err != nil {
		p.t.Fatal(err)
	}
}

// Serve embeds the master's page below a prefix, and returns its URL.
func (p *Pool) Serve(o console.Options) string {
	page := console.Embed(p.master, o)
	mux := http.NewServeMux()
	mux.Handle("/admin/", http.StripPrefix("/admin", mesosv1.Access{}.Protect(page)))

	server := httptest.NewServer(mux)
	p.t.Cleanup(func() {
		_ = page.Close()
		server.Close()
	})
	return server.URL + "/admin"
}
