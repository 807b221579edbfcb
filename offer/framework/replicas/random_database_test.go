package replicas_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/resource"
)

// Two clustered databases and a web service share a role, beside a permanent backlog. The databases also change their sizes, and restore
// older backups.
func TestRandomClusteredDatabases(t *testing.T) {
	long.Only(t, "makes a whole search for each seed")
	underBothRules(t, func(t *testing.T, rules offer.Rules) {
		random := long.Rand(t)
		for range long.OrMore(t, 60, long.Or(t, 6, 1)) {
			checkDatabases(t, rules, random.Uint64N(1e9))
		}
	})
}

func checkDatabases(t *testing.T, rules offer.Rules, seed uint64) {
	offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
		addBacklog(c, rules)
		random := rand.New(rand.NewPCG(seed, 0))

		// An adopted volume counts for its rack only once it is offered, so only the limit per host is strict.
		data, logs := clustered(3), clustered(2)
		data.MaxPer = map[string]int{"hostname": 1, "rack": 3}
		logs.MaxPer = data.MaxPer
		logs.Name = "logs"
		logs.Needs = resource.MustParse("cpus:1;mem:1024")
		db, log, servers := observe(c, data), observe(c, logs), observe(c, web(2))

		db.planResizes(random, "cpus:2;mem:2500", "cpus:1.5;mem:1500")
		log.planResizes(random, "cpus:64;mem:1024", "cpus:2;mem:512")
		for _, o := range []*observer{db, log} {
			o.planFaults(random)
			o.planRestore(random)
		}

		return func() (err error) {
			for _, o := range []*observer{db, log, servers} {
				err = errors.Join(err, o.checkReservations(), o.checkTasks())
			}
			return err
		}
	}, site(rules, randomAgents, offertest.WithMaintenance(), offertest.WithSeed(seed), offertest.WithRuns(1))...)

	if t.Failed() {
		t.FailNow()
	}
}

// planResizes deploys each size as a version of that name. The next one may interrupt its rollout.
func (o *observer) planResizes(random *rand.Rand, sizes ...string) {
	var at time.Duration
	for _, needs := range sizes {
		at += sometime(random) / 2
		o.c.After(at, func() {
			o.sizes[needs] = resource.MustParse(needs)
			clear(o.upgrading)
			o.resize(needs, needs)
		})
	}
}

// planRestore takes a backup, and restores it at the next connection to a master.
func (o *observer) planRestore(random *rand.Rand) {
	var backup []byte
	at := sometime(random)
	o.c.After(at, func() { backup = o.saved })

	o.c.After(at+sometime(random), func() {
		o.backup = backup
		if leader := o.c.Leader(); leader != "" && o.Status().Err == nil {
			o.c.LoseLink(o.c.SchedulerNode(o.cfg.Name), leader)
		}
	})
}

func (o *observer) Reregistered(d framework.Driver, m msg.MasterInfo) {
	if o.backup == nil || o.saveErr != nil {
		o.Scheduler.Reregistered(d, m)
		return
	}

	o.restore()
	must(0, d.UpdateFramework(o.Framework()))
	o.Registered(d, o.Framework().ID, m)
}

// restore does what the manual tells an operator.
func (o *observer) restore() {
	before, homes := o.Status(), homesIn(o.saved)
	o.SessionEnded(nil)
	o.saved = o.backup
	o.backup = nil
	o.open()

	for _, id := range before.Abandoned {
		_ = o.Adopt(id, homes[id]) // the backup may know that it is abandoned
		o.abandon(id)
	}
	for _, r := range before.Replicas {
		if r.Volume != "" {
			must(0, o.Adopt(r.Volume, r.Host))
			o.joiners[r.Volume] = true
		}
	}

	// A backup from before the first start is like a deleted state. If all volumes are destroyed too, nothing shows that a cluster has
	// existed, and it has no data to lose.
	if !bytes.Contains(o.saved, []byte(`"started":true`)) {
		o.founders = nil
	}

	after := o.Status()
	for _, r := range after.Replicas {
		isCurrent := func(old replicas.Replica) bool { return old.Volume == r.Volume }
		if r.Volume != "" && !slices.ContainsFunc(before.Replicas, isCurrent) {
			o.abandon(r.Volume)
		}
	}
	for _, id := range after.Abandoned {
		o.abandon(id)
	}

	clear(o.upgrading)
	for _, l := range o.launches {
		l.excused = true
		if !bytes.Contains(o.saved, []byte(l.ID)) { // a stray cannot count for MaxPer until the master reports it
			l.wasLost = true
		}
	}
}

// homesIn returns the hosts of the abandoned volumes in a state. An operator would take them from proffer volume list.
func homesIn(saved []byte) map[string]string {
	var state struct {
		Service struct {
			Abandoned []struct{ Volume, Host string }
		}
	}
	must(0, json.Unmarshal(saved, &state))

	homes := map[string]string{}
	for _, old := range state.Service.Abandoned {
		homes[old.Volume] = old.Host
	}
	return homes
}

// checkPeers checks the argument of Config.Task for a launch that is sent.
func (o *observer) checkPeers(t msg.TaskInfo) {
	if !o.cfg.Clustered {
		return
	}

	r := o.starts[slices.IndexFunc(o.starts, func(r replicas.Replica) bool { return r.Task == t.ID })]
	own := replicas.Replica{Index: r.Index, Host: r.Host, Ports: r.Ports, Volume: r.Volume}
	o.require(hasPeer(r.Peers, own), "omits replica %d from its own peers %v", r.Index, r.Peers)

	for _, peer := range r.Peers {
		known, isKnown := o.addresses[peer.Volume]
		o.require(!isKnown || reflect.DeepEqual(known, peer), "changes the address %v to %v", known, peer)
		o.addresses[peer.Volume] = peer
	}

	if r.Joins {
		o.joiners[r.Volume] = true
		return
	}

	if o.founders == nil {
		o.founders = r.Peers
	}
	o.require(hasPeer(o.founders, own) && !o.joiners[r.Volume], "founds twice, on %s", r.Volume)

	isFirstStart := o.data[r.Index] != r.Volume
	isComplete := reflect.DeepEqual(r.Peers, o.founders) && len(r.Peers) >= o.leastCount
	o.require(isComplete || !isFirstStart, "gives a founder the peers %v; the first one got %v", r.Peers, o.founders)
}

func hasPeer(peers []replicas.Replica, wanted replicas.Replica) bool {
	return slices.ContainsFunc(peers, func(p replicas.Replica) bool { return reflect.DeepEqual(p, wanted) })
}

// checkGrown requires that the next task fits, before a rollout stops a task with a volume.
func (o *observer) checkGrown(l *launch) {
	volume := volumeOf(l.Resources)
	if volume == "" {
		return
	}

	reserved := o.reserved().Filter(func(e resource.Resource) bool { return label(e, "volume") == volume })
	isAway := reserved.IsEmpty()
	o.require(isAway || reserved.ContainsQuantities(o.cfg.Needs.Quantities()), "stops %s before its reservation has grown", l.ID)
}
