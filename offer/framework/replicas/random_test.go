package replicas_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/internal/test/mutant"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
)

const randomAgents = "a1 a2 a3 b1 b2 b3 c1 c2 c3"

// Two databases and a web service share a role, beside a permanent backlog. Their programs scale, deploy, abandon data and fail to save.
func TestRandomFaults(t *testing.T) {
	long.Only(t, "makes a whole search for each seed")
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		random := long.Rand(t)
		for range long.OrMore(t, 60, long.Or(t, 6, 1)) {
			checkServices(t, rules, random.Uint64N(1e9), asCommand, offertest.WithMaintenance())
		}
	})
}

func TestFaultsInProduction(t *testing.T) {
	long.Only(t, "repeats TestRandomFaults twice")

	random := long.Rand(t)
	for range long.OrMore(t, 30, 3) {
		seed := random.Uint64N(1e9)
		t.Run(fmt.Sprint("daemons-", seed), func(t *testing.T) {
			checkServices(t, v2, seed, asCommand, offertest.WithMaintenance(), offertest.WithDeployment(offertest.DeployDaemons))
		})
		t.Run(fmt.Sprint("embedded-", seed), func(t *testing.T) {
			checkServices(t, v2, seed, asFunction, offertest.WithMaintenance(), offertest.WithDeployment(offertest.DeployEmbedded))
		})
	}
}

func TestRandomPowerFailure(t *testing.T) {
	long.Only(t, "makes a whole search for each seed")
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		random := long.Rand(t)
		for range long.OrMore(t, 20, long.Or(t, 3, 1)) {
			at := 1 + random.IntN(300)
			faults := fmt.Sprintf("%ds kill scheduler-2 for 1m\n", at)
			for agent := range strings.FieldsSeq(randomAgents) {
				faults += fmt.Sprintf("%ds kill-agent %s for %ds\n", at, agent, 960+random.IntN(300))
			}
			checkServices(t, rules, random.Uint64N(1e9), asCommand, offertest.WithFaults(faults))
		}
	})
}

func TestMutants(t *testing.T) {
	faults := mutant.Load(t, ".")
	long.Only(t, "builds the tests with bugs")
	for _, name := range faults.Names {
		t.Run(name, func(t *testing.T) {
			_, finding, _ := strings.Cut(faults.Text(name), "Found by: ")
			finding, _, _ = strings.Cut(finding, "\n")
			require.Contains(t, faults.MustFail(t, name, ".", "TestRandom"), finding)
		})
	}
}

func checkServices(t *testing.T, rules offer.Rules, seed uint64, form taskForm, options ...offertest.Option) {
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		addBacklogOf(form, c, rules)

		logs, servers := database(2), web(4)
		logs.Name = "logs"
		servers.MaxPer = map[string]int{"rack": 2, "hostname": 1}

		random := rand.New(rand.NewPCG(seed, 0))
		var observers []*observer
		for _, cfg := range []replicas.Config{database(3), logs, servers} {
			command := cfg.Task
			cfg.Task = func(r replicas.Replica) msg.TaskInfo { return form(command(r)) }

			o := observe(c, cfg)
			o.c.After(sometime(random), func() { o.deploy("v2") })
			o.planFaults(random)
			observers = append(observers, o)
		}

		return func() (err error) {
			for _, o := range observers {
				err = errors.Join(err, o.checkReservations(), o.checkTasks())
			}
			return err
		}
	}, site(rules, randomAgents, append(options, offertest.WithSeed(seed), offertest.WithRuns(1))...)...)

	if t.Failed() {
		t.FailNow()
	}
}

// observer stands between a service and its driver. It knows only their messages, the program's calls, and the cluster.
type observer struct {
	*program
	launches  map[msg.TaskID]*launch
	data      map[int]string // the volume on which each index has been launched
	abandoned map[string]bool
	closing   map[offer.AgentID]bool
	offers    map[offer.AgentID]msg.Offer // the latest ones
	upgrading map[int]bool                // stopped for the new version, which does not run yet
	err       error

	sizes      map[string]resource.Resources // by version
	backup     []byte                        // to restore
	leastCount int
	founders   []replicas.Replica
	joiners    map[string]bool             // by volume
	addresses  map[string]replicas.Replica // by volume
}

type launch struct {
	msg.TaskInfo
	host    string
	state   msg.TaskState
	excused bool // it may be killed: it was scaled down or killed before
	wasLost bool
}

func observe(c *offertest.Cluster, cfg replicas.Config) *observer {
	o := &observer{
		program:   newProgram(c, cfg),
		launches:  map[msg.TaskID]*launch{},
		data:      map[int]string{},
		abandoned: map[string]bool{},
		closing:   map[offer.AgentID]bool{},
		offers:    map[offer.AgentID]msg.Offer{},
		upgrading: map[int]bool{},

		sizes:      map[string]resource.Resources{"v1": cfg.Needs, "v2": cfg.Needs},
		leastCount: cfg.Count - 1,
		joiners:    map[string]bool{},
		addresses:  map[string]replicas.Replica{},
	}

	o.open()
	c.Scheduler(o.Framework(), o)
	c.AllowRestart(cfg.Name, func() framework.Scheduler { o.open(); return o })
	c.Always(func() error { return o.err })
	return o
}

func sometime(random *rand.Rand) time.Duration {
	return time.Duration(random.Int64N(int64(6 * time.Minute)))
}

// planFaults abandons a volume, lets Save fail for a while, and scales down and up again.
func (o *observer) planFaults(random *rand.Rand) {
	count, victim := o.cfg.Count, random.IntN(o.cfg.Count-1)
	o.c.After(sometime(random), func() { o.abandon(o.replica(victim).Volume) })

	at := sometime(random)
	o.c.After(at, func() { o.saveErr = errDiskFull })
	o.c.After(at+sometime(random)/4, func() { o.saveErr = nil })

	at = sometime(random)
	o.c.After(at+sometime(random)/2, func() { o.scale(count) })
	o.c.After(at, func() {
		o.scale(count - 1)
		delete(o.upgrading, count-1)
		for _, l := range o.launches {
			l.excused = l.excused || indexOf(l.TaskInfo) == count-1
		}
	})
}

func (o *observer) abandon(volume string) {
	if o.Abandon(volume) == nil {
		o.abandoned[volume] = true
	}
}

func (o *observer) require(ok bool, format string, args ...any) {
	if !ok && o.err == nil {
		o.err = fmt.Errorf(o.cfg.Name+" "+format, args...)
	}
}

func (o *observer) Registered(d framework.Driver, id offer.FrameworkID, m msg.MasterInfo) {
	info := o.Framework()
	info.ID = id
	o.Scheduler.Registered(observedDriver{d.(framework.HostDriver), o, info}, id, m)
}

func (o *observer) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	for _, one := range offers {
		o.offers[one.Agent] = one
	}
	o.Scheduler.ResourceOffers(d, offers)
}

func (o *observer) InverseOffers(d framework.Driver, offers []msg.InverseOffer) {
	for _, one := range offers {
		o.closing[one.Agent] = true
	}
	o.Scheduler.InverseOffers(d, offers)
}

func (o *observer) StatusUpdate(d framework.Driver, s msg.TaskStatus) {
	if l := o.launches[s.Task]; l != nil {
		l.state = s.State
		l.wasLost = l.wasLost || s.State.Terminal() || s.State == msg.TaskUnreachable || s.State == msg.TaskUnknown
		if s.State == msg.TaskRunning && commandOf(l.TaskInfo) == o.cfg.Version {
			delete(o.upgrading, indexOf(l.TaskInfo))
		}
	}
	o.Scheduler.StatusUpdate(d, s)
}

type observedDriver struct {
	framework.HostDriver
	o    *observer
	info msg.FrameworkInfo
}

// Framework hides the updates of an earlier scheduler, as a new driver would.
func (d observedDriver) Framework() msg.FrameworkInfo { return d.info }

func (d observedDriver) Accept(ids []msg.OfferID, operations []msg.Operation, f msg.Filters) error {
	for _, operation := range operations {
		for _, t := range operation.Tasks() {
			d.o.checkLaunch(t)
		}
		if change, is := operation.Do.(msg.Change); is {
			d.o.checkChange(change.Op)
		}
	}

	return d.HostDriver.Accept(ids, operations, f)
}

func (d observedDriver) Kill(id msg.TaskID, agent offer.AgentID, policy msg.KillPolicy) error {
	d.o.checkKill(d.o.launches[id])
	return d.HostDriver.Kill(id, agent, policy)
}

func (o *observer) checkLaunch(t msg.TaskInfo) {
	from, index, volume := o.offers[t.Agent], indexOf(t), volumeOf(t.Resources)
	o.require(bytes.Contains(o.saved, []byte(t.ID)), "launches %s before it is saved", t.ID)

	size := t.Resources.Filter(isResizable).Quantities()
	o.require(size.Equal(o.sizes[commandOf(t)].Quantities()), "launches version %s with %s", commandOf(t), size)
	o.checkPeers(t)

	old := o.data[index]
	o.require(old == "" || old == volume || o.abandoned[old], "loses data: replica %d moves from %s to %q", index, old, volume)
	o.data[index] = volume

	for e := range t.Resources.All() {
		isOwn := label(e, "service") == o.cfg.Name && label(e, "index") == strconv.Itoa(index)
		o.require(isOwn || volume == "" && !e.IsReserved(), "launches %s on %s", t.ID, e)
	}

	hasMaintenance := from.Window.Start > o.c.Now()
	o.require(volume != "" || !hasMaintenance, "launches %s shortly before maintenance", t.ID)

	o.launches[t.ID] = &launch{TaskInfo: t, host: from.Hostname, state: msg.TaskStaging}
	var hosts []string
	for _, l := range o.launches {
		if !l.wasLost {
			hosts = append(hosts, l.host)
		}
	}
	o.require(o.isSpread(hosts), "exceeds MaxPer on %v", slices.Sorted(slices.Values(hosts)))
}

func (o *observer) isSpread(hosts []string) bool {
	counts := map[string]int{}
	for _, name := range hosts {
		counts[name]++
		counts[name[:1]]++
		if counts[name] > 1 || counts[name[:1]] > o.cfg.MaxPer["rack"] {
			return false
		}
	}
	return true
}

func (o *observer) checkChange(op reservation.Op) {
	hasData := func(volume string) bool {
		return slices.Contains(slices.Collect(maps.Values(o.data)), volume) && !o.abandoned[volume]
	}

	switch op := op.(type) {
	case reservation.Create:
		o.require(bytes.Contains(o.saved, []byte(volumeOf(op.Volumes))), "creates %s before it is saved", op.Volumes)
		o.require(!hasData(volumeOf(op.Volumes)), "loses data: it creates %s again", op.Volumes)
	case reservation.Destroy:
		for item := range op.Volumes.Items() {
			o.require(o.abandoned[item.VolumeID()], "loses data: it destroys %s", item.VolumeID())
		}
	case reservation.Unreserve:
		for e := range op.Resources.All() {
			mayShrink := o.cfg.Clustered && isResizable(e)
			o.require(label(e, "service") == o.cfg.Name && (mayShrink || !hasData(label(e, "volume"))), "unreserves %s", e)
		}
	}
}

func (o *observer) checkKill(l *launch) {
	if l == nil { // it was saved, but never sent
		return
	}

	mayMove := o.closing[l.Agent] && o.cfg.VolumeMiB == 0
	hasReason := l.excused || l.wasLost || mayMove || o.abandoned[volumeOf(l.Resources)]
	l.excused = true
	if hasReason {
		return
	}

	o.require(commandOf(l.TaskInfo) != o.cfg.Version, "kills %s without a reason", l.ID)
	if l.state == msg.TaskRunning {
		o.checkGrown(l)
		o.upgrading[indexOf(l.TaskInfo)] = true
		o.require(len(o.upgrading) == 1, "upgrades several replicas at once: %v", o.upgrading)
	}
}

func isResizable(e resource.Resource) bool { return e.Name == "cpus" || e.Name == "mem" }

func label(e resource.Resource, key string) string {
	for _, r := range e.Reservations {
		for _, l := range r.Labels {
			if l.Key == "replicas/"+key {
				return *l.Value
			}
		}
	}
	return ""
}

func (o *observer) reserved() (all resource.Resources) {
	for _, a := range o.c.Snapshot().Agents {
		all = all.Add(a.Total.Filter(func(e resource.Resource) bool { return label(e, "service") == o.cfg.Name }))
	}
	return all
}

// checkReservations requires that the tasks use all that is reserved. Like an operator, it abandons the volumes of replaced disks.
func (o *observer) checkReservations() error {
	var used resource.Resources
	reserved := o.reserved()
	for _, t := range o.tasks() {
		used = used.Add(t.Info.Resources.Unallocate().Reserved())
	}

	status := o.Status()
	for _, r := range status.Replicas {
		if r.Volume != "" && !msg.HoldsVolume(reserved, o.cfg.Role, r.Volume) {
			o.abandon(r.Volume)
		}
	}

	if !reserved.Equal(used) {
		return fmt.Errorf("%s leaks a reservation: %q, with the status %+v", o.cfg.Name, reserved.SubSaturating(used), status)
	}
	return nil
}

func (o *observer) checkTasks() error {
	status := o.Status()

	var hosts []string
	for _, t := range o.tasks() {
		hosts = append(hosts, string(t.Agent))
		r := status.Replicas[indexOf(t.Info)]
		if r.Task != t.Info.ID || r.Host != string(t.Agent) || commandOf(t.Info) != o.cfg.Version {
			return fmt.Errorf("%s runs on %s, with the status %+v", t.Info.ID, t.Agent, status)
		}
	}

	if len(hosts) != o.cfg.Count || status.Ready != o.cfg.Count || !o.isSpread(hosts) {
		return fmt.Errorf("%s runs on %v, with the status %+v", o.cfg.Name, hosts, status)
	}
	return nil
}
