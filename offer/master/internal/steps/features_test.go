package steps_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file describes the cluster with all features. Features that scale alone may not scale together, so it has all of them at once.

// The timeouts are short, so that few cycles pass while a scene waits for one.
const (
	pingTimeout       = 2 * time.Second
	maxPings          = 2
	heartbeatInterval = 3 * time.Second
	offerLifetime     = 3 * time.Second
	reregisterTimeout = 5 * time.Second
	failoverTimeout   = 5 * time.Second
	registryGC        = time.Minute
)

const (
	departments  = 5
	agentsOfRack = 20
	gangTeam     = 7 // of each ten teams, this one has gangs
)

var (
	smallTask  = resource.MustParse("cpus:1.5;mem:4096").Quantities() // ten fit on an agent
	gangMember = resource.MustParse("cpus:6;mem:16384").Quantities()
)

func masterConfig(tb testing.TB) master.Config {
	rules := offer.DefaultRules(offer.V2)
	rules.Lend = 30 * time.Second
	rules.HalfLife = time.Hour
	rules.OfferLifetime = offerLifetime

	access, err := acl.Parse([]byte(`{"view_roles": [{"principals": {"values": ["guest"]}, "roles": {"type": "NONE"}}]}`))
	require.NoError(tb, err)

	return master.Config{
		Allocator:         offer.Config{Rules: rules},
		Authorize:         access.Authorize,
		HeartbeatInterval: heartbeatInterval,
		PingTimeout:       pingTimeout,
		MaxPings:          maxPings,
		ReregisterTimeout: reregisterTimeout,
		AgentRemovalRate:  master.Rate{N: 1_000_000, Per: time.Second},
		RegistryGC:        registryGC,
		RegistryMaxAge:    time.Second,
	}
}

func departmentRole(i int) role.Name { return role.Name(fmt.Sprint("dept-", i%departments)) }

func teamRole(i int) role.Name { return role.Name(fmt.Sprint(departmentRole(i), "/team-", i)) }

func inRack(rack int) []offer.ConstraintGroup {
	return offer.Where(map[string]string{"rack": fmt.Sprint("r", rack)})
}

// newAgent returns an agent with a small reservation and a volume. They belong to a team, or on each tenth agent to a department, whose
// volume is shared. Each eighth agent has GPUs.
func newAgent(s *site, i, teams int) *agent {
	owner, isShared := teamRole(i%teams), i%10 == 9
	if isShared {
		owner = departmentRole(i / 10)
	}

	volume, err := resource.New(resource.Resource{
		Name:         "disk",
		Scalar:       resource.Whole(1000),
		Reservations: []resource.Reservation{{Type: resource.Dynamic, Role: owner, Principal: new("admin")}},
		Disk: &resource.Disk{
			Persistence: &resource.Persistence{ID: fmt.Sprint("data-", i)},
			Volume:      &resource.Volume{ContainerPath: "data", Mode: resource.ReadWrite},
		},
		Shared: isShared,
	})
	require.NoError(s.tb, err)

	unreserved := resource.MustParse("cpus:16;mem:65536;disk:100000;ports:[31000-32000]")
	if i%8 == 5 {
		unreserved = unreserved.Add(resource.MustParse("gpus:4"))
	}
	reserved := resource.MustParse(fmt.Sprintf("cpus(%s):0.25;mem(%[1]s):512", owner), resource.DynamicBy("admin"))

	attributes, err := resource.ParseAttributes(fmt.Sprint("rack:r", i/agentsOfRack))
	require.NoError(s.tb, err)

	stated := unreserved.Add(resource.MustParse("cpus:0.25;mem:512;disk:1000"))
	return &agent{
		site:  s,
		info:  msg.AgentInfo{Hostname: fmt.Sprint("node-", i), Resources: stated, Attributes: attributes},
		total: unreserved.Add(reserved).Add(volume),
	}
}

// teamQuota gives each team a limit, which each fourth one reaches, and each fifth team a guarantee. A fair share is 30 CPUs.
func (s *site) teamQuota(i, extraCPUs int) quota.Config {
	guarantee, limit := "", 60
	if i%5 == 0 {
		guarantee = "cpus:6"
	}
	if i%4 == 1 {
		limit = 16
	}

	config, err := quota.Parse(string(teamRole(i)), guarantee, fmt.Sprint("cpus:", limit+extraCPUs))
	require.NoError(s.tb, err)
	return config
}

func (s *site) allQuota() (configs []quota.Config) {
	teamsOfEach := len(s.teams) / departments
	for i := range departments {
		config, err := quota.Parse(string(departmentRole(i)), fmt.Sprint("cpus:", 6*teamsOfEach), fmt.Sprint("cpus:", 60*teamsOfEach))
		require.NoError(s.tb, err)
		configs = append(configs, config)
	}

	for i := range s.teams {
		configs = append(configs, s.teamQuota(i, 0))
	}
	return configs
}

// describeFirstTasks gives a team the tasks that fill the cluster. Half of the teams have time limits.
func (f *scheduler) describeFirstTasks(team int) {
	const backlog = 60 // more than a limit allows

	shape := &f.waiting[0]
	shape.Count = backlog
	if team%2 == 0 {
		shape.TimeLimit = time.Hour
	}

	switch team % 10 {
	case 2:
		shape.Constraints = inRack(2 * team / agentsOfRack)
	case 3:
		f.hasNoHints = true
		f.info.MinAllocatable = map[role.Name][]resource.Quantities{f.info.Roles[0]: {shape.Unit}}
	case gangTeam:
		shape.Members, shape.Count = 4, 4
	case 9:
		shape.Service, shape.Count = true, 10
	}
}
