//go:build unix

package main

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/apache/yunikorn-core/pkg/common/configs"
	"github.com/apache/yunikorn-core/pkg/entrypoint"
	"github.com/apache/yunikorn-core/pkg/log"
	"github.com/apache/yunikorn-core/pkg/mock"
	"github.com/apache/yunikorn-scheduler-interface/lib/go/api"
	"github.com/apache/yunikorn-scheduler-interface/lib/go/si"
	"go.uber.org/zap"
)

// yuniKorn has the fastest settings that we found. Logs, events, health checks, preemption, reservations and the web server are off.
// It leaves an application after the first task that fits on no node.
type yuniKorn struct {
	mock.ResourceManagerCallback
	w        *work
	rm       api.SchedulerAPI
	joined   chan int
	placed   chan *si.Allocation
	tenantOf map[string]int // by application
	usedOn   map[string]int // cpus, by node
	app      []string       // by tenant
	count    []int
	apps     []*si.AddApplicationRequest
	asks     [][]*si.Allocation // by tenant
	releases []*si.AllocationRelease
	number   int
}

func amounts(cpus, mem int) *si.Resource {
	return &si.Resource{Resources: map[string]*si.Quantity{"vcore": {Value: int64(cpus) * 1000}, "memory": {Value: int64(mem)}}}
}

func yuniKornConfig(w *work) string {
	guarantee, limit, _ := w.bounds()
	var teams []string
	for team := range w.teams() {
		var members []string
		for i := team; i < w.tenants; i += w.teams() {
			var bounds []string
			if guarantee > 0 {
				bounds = append(bounds, fmt.Sprintf("guaranteed: {vcore: %d}", guarantee))
			}
			if limit > 0 {
				bounds = append(bounds, fmt.Sprintf("max: {vcore: %d}", limit))
			}
			members = append(members, fmt.Sprintf("{name: u%d, resources: {%s}}", i, strings.Join(bounds, ", ")))
		}
		own := ""
		if guarantee > 0 {
			own = fmt.Sprintf("guaranteed: {vcore: %d}", guarantee*len(members))
		}
		teams = append(teams, fmt.Sprintf("{name: t%d, parent: true, resources: {%s}, queues: [%s]}", team, own, strings.Join(members, ", ")))
	}
	policy := "fair"
	if w.threeSizes {
		policy = "binpacking" // twice as fast then
	}
	properties := fmt.Sprintf(`%s: "1", %s: 1ms`, configs.ApplicationUnschedulableAsksBackoff, configs.ApplicationUnschedulableAsksBackoffDelay)
	return fmt.Sprintf(`partitions: [{name: default, preemption: {enabled: false}, nodesortpolicy: {type: %s}, `+
		`queues: [{name: root, submitacl: "*", properties: {%s}, queues: [%s]}]}]`, policy, properties, strings.Join(teams, ", "))
}

func newYuniKorn(w *work) engine {
	check(os.Setenv("DISABLE_RESERVATION", "true"))
	settings := map[string]string{"log.level": "FATAL", configs.CMEventTrackingEnabled: "false", configs.HealthCheckInterval: "0s"}
	log.InitializeLogger(zap.NewNop(), new(zap.NewProductionConfig()))
	configs.SetConfigMap(settings)
	y := &yuniKorn{w: w, joined: make(chan int, w.agents), placed: make(chan *si.Allocation, w.agents*agentCPUs), tenantOf: map[string]int{},
		usedOn: map[string]int{}, app: make([]string, w.tenants), count: make([]int, w.tenants), asks: make([][]*si.Allocation, w.tenants)}
	const scheduleByHand, webServer = false, false
	y.rm = entrypoint.StartAllServicesWithParams(scheduleByHand, webServer).RMProxy
	must(y.rm.RegisterResourceManager(&si.RegisterResourceManagerRequest{RmID: "rm", PolicyGroup: "p", Config: yuniKornConfig(w), ExtraConfig: settings}, y))
	request := &si.NodeRequest{RmID: "rm"}
	for i := range w.agents {
		request.Nodes = append(request.Nodes, &si.NodeInfo{NodeID: fmt.Sprint("a", i), Action: si.NodeInfo_CREATE,
			Attributes: map[string]string{}, SchedulableResource: amounts(agentCPUs, agentMem)})
	}
	check(y.rm.UpdateNode(request))
	for n := 0; n < w.agents; {
		n += <-y.joined
	}
	return y
}

func (y *yuniKorn) UpdateNode(r *si.NodeResponse) error {
	y.joined <- len(r.Accepted)
	return nil
}

func (y *yuniKorn) UpdateAllocation(r *si.AllocationResponse) error {
	if len(r.RejectedAllocations) > 0 {
		check(fmt.Errorf("a task is rejected: %s", r.RejectedAllocations[0].Reason))
	}
	for _, a := range r.New {
		y.placed <- a
	}
	return nil
}

func (y *yuniKorn) submit(tenant, tasks int) {
	needs := amounts(y.w.cpus(tenant), y.w.mem(tenant))
	perApp := max(50, int(2*math.Sqrt(float64(y.w.share())))) // balances its walks over applications and over their tasks
	for range tasks {
		y.number++
		if y.count[tenant]%perApp == 0 {
			id := fmt.Sprint("app", y.number)
			y.app[tenant], y.tenantOf[id] = id, tenant
			y.apps = append(y.apps, &si.AddApplicationRequest{ApplicationID: id, QueueName: fmt.Sprintf("root.t%d.u%d", y.w.team(tenant), tenant),
				Ugi: &si.UserGroupInformation{User: fmt.Sprint("u", tenant), Groups: []string{"all"}}})
		}
		y.count[tenant]++
		y.asks[tenant] = append(y.asks[tenant], &si.Allocation{AllocationKey: strconv.Itoa(y.number), ApplicationID: y.app[tenant], ResourcePerAlloc: needs})
	}
}

func (y *yuniKorn) end(t task) {
	a := t.handle.(*si.Allocation)
	y.usedOn[a.NodeID] -= y.w.cpus(t.tenant)
	y.releases = append(y.releases, &si.AllocationRelease{ApplicationID: a.ApplicationID, AllocationKey: a.AllocationKey, TerminationType: si.TerminationType_STOPPED_BY_RM})
}

func (y *yuniKorn) run(time.Duration) {
	if len(y.apps) > 0 {
		check(y.rm.UpdateApplication(&si.ApplicationRequest{RmID: "rm", New: y.apps}))
	}
	var asks []*si.Allocation
	for before := -1; len(asks) > before; { // by turns, because YuniKorn schedules while it still reads them
		before = len(asks)
		for i, list := range y.asks {
			if len(list) > 0 {
				asks, y.asks[i] = append(asks, list[0]), list[1:]
			}
		}
	}
	check(y.rm.UpdateAllocation(&si.AllocationRequest{RmID: "rm", Allocations: asks, Releases: &si.AllocationReleasesRequest{AllocationsToRelease: y.releases}}))
	y.apps, y.releases = nil, nil
	const patience = 30 * time.Second
	for quiet := time.NewTimer(patience); !y.isDone() || len(y.placed) > 0; quiet.Reset(patience) {
		select {
		case a := <-y.placed:
			tenant := y.tenantOf[a.ApplicationID]
			y.usedOn[a.NodeID] += y.w.cpus(tenant)
			y.w.placed(task{tenant, a})
		case <-quiet.C:
			check(fmt.Errorf("nothing was placed for %v", patience))
		}
	}
}

// isDone reports whether there is nothing more to place. With random arrivals, the cluster need not be full then.
func (y *yuniKorn) isDone() bool {
	if !y.w.random {
		return y.w.isFull()
	}

	mostFree := 0
	if len(y.usedOn) < y.w.agents {
		mostFree = agentCPUs
	}
	for _, used := range y.usedOn { // any order: this is a maximum
		mostFree = max(mostFree, agentCPUs-used)
	}
	return !y.w.hasWaitingTaskFor(mostFree)
}
