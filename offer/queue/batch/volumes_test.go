package batch_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/reservation"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

var withData = resource.MustParse(one).Add(batch.Volume("data"))

// newVolumeSite has two agents. The second has the shared volume "data" of the role b.
func newVolumeSite(t *testing.T, opts ...offertest.Option) *site {
	c := newSite(t, append(opts, offertest.WithAgents(2, "cpus:4;mem:4096;disk:100"), offertest.WithDeployment(offertest.DeployDaemons))...)
	c.addSharedVolume("agent-2", "b")
	return c
}

func (c *site) addSharedVolume(on offer.AgentID, owner role.Name) {
	disk := resource.Resource{Name: "disk", Scalar: resource.Whole(10), Reservations: []resource.Reservation{taskmeta.VolumeReservation(owner, nil, "data")}}
	reserved, err := resource.New(disk)
	require.NoError(c.t, err)
	volume, err := taskmeta.AsVolume(disk, nil, "data", true)
	require.NoError(c.t, err)

	for _, op := range []reservation.Op{reservation.Reserve{Resources: reserved}, reservation.Create{Volumes: volume}} {
		require.NoError(c.t, c.Operate(msg.ChangeAgent{Agent: on, Op: op, Wait: true}))
	}
}

func TestJobsShareAVolumeWithoutACapability(t *testing.T) {
	c := newVolumeSite(t)
	b := c.plainTeam("b")
	for _, id := range []queue.JobID{"x", "y"} {
		require.NoError(t, b.Submit(queue.Job{ID: id, Role: "b", Needs: withData}, command))
	}

	c.Advance(time.Minute)
	require.Equal(t, msg.Node("agent-2"), c.Task("x").Agent)
	require.Equal(t, msg.Node("agent-2"), c.Task("y").Agent)
}

func TestAJobThatCouldNeverGetItsVolumeIsRefused(t *testing.T) {
	jobs, err := batch.New(batch.Config{})
	require.NoError(t, err)

	err = jobs.Submit(queue.Job{ID: "job", Needs: withData}, command)
	require.ErrorIs(t, err, queue.ErrJob)
	require.ErrorContains(t, err, "Job.Role")

	for _, id := range []string{"", "a/b", "..", "stdout"} {
		err := jobs.Submit(queue.Job{ID: "job", Role: "b", Needs: resource.MustParse(one).Add(batch.Volume(id))}, command)
		require.ErrorIs(t, err, queue.ErrJob)
		require.ErrorContains(t, err, fmt.Sprintf("volume %q", id))
	}
}

// The agent returns with the lost attempt, which takes some seconds to die.
func TestAJobWaitsForItsLostAttemptOnAVolume(t *testing.T) {
	for name, j := range map[string]queue.Job{"no key": {}, "a key": {Key: "k"}, "a key for several": {Key: "k", KeyLimit: 3}} {
		for _, isAware := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", partition-aware: ", isAware), func(t *testing.T) {
				c := newVolumeSite(t, offertest.WithLatency(time.Millisecond, 20*time.Millisecond))
				b := c.team("b", batch.Config{}, msg.FrameworkInfo{Capabilities: msg.Capabilities{PartitionAware: isAware}})
				j.ID, j.Role, j.Needs = "writer", "b", withData
				require.NoError(t, b.Submit(j, command))
				c.Advance(time.Minute)

				isExplained := false
				c.Always(func() error {
					isExplained = isExplained || strings.Contains(b.Explain("writer"), "an earlier attempt")
					return c.hasOneWriter()
				})

				heal := c.Partition("agent-2", c.Leader())
				c.Advance(3 * time.Minute)
				heal()
				c.Advance(3 * time.Minute)

				require.Len(t, c.starts["writer"], 2)
				require.Equal(t, []string{"writer"}, c.running())
				require.True(t, isExplained)
			})
		}
	}
}

// No status tells the scheduler that the agent has returned.
func TestAJobWaitsForALostAttemptThatHasReturnedUnseen(t *testing.T) {
	for name, outage := range map[string]func(c *site, heal func()){
		"the scheduler is away": func(c *site, heal func()) {
			reconnect := c.Partition("scheduler-1", c.Leader())
			c.Advance(time.Minute)
			heal()
			c.Advance(time.Minute)
			reconnect()
		},
		"the master fails over": func(c *site, heal func()) {
			c.KillLeader()
			heal()
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range long.Seeds(t, long.Or(t, 20, 3)) {
				c := newVolumeSite(t, offertest.WithSeed(seed), offertest.WithStandbys(1), offertest.WithLatency(time.Millisecond, 20*time.Millisecond))
				b := c.team("b", batch.Config{}, msg.FrameworkInfo{Capabilities: msg.Capabilities{PartitionAware: seed%2 == 0}})
				require.NoError(t, b.Submit(queue.Job{ID: "writer", Role: "b", Needs: withData}, command))
				c.Advance(time.Minute)
				c.Always(c.hasOneWriter)

				heal := c.Partition("agent-2", c.Leader())
				c.Advance(3 * time.Minute)
				outage(c, heal)
				c.Advance(5 * time.Minute)

				require.Len(t, c.starts["writer"], 2)
				require.Equal(t, []string{"writer"}, c.running())
			}
		})
	}
}

// The scheduler gives the agent up long before the new master would.
func TestAJobWaitsForALostAttemptThatReturnsLateToANewMaster(t *testing.T) {
	for seed := range long.Seeds(t, long.Or(t, 20, 3)) {
		c := newVolumeSite(t, offertest.WithSeed(seed), offertest.WithStandbys(1), offertest.WithLatency(time.Millisecond, 20*time.Millisecond))
		require.NoError(t, c.plainTeam("b").Submit(queue.Job{ID: "writer", Role: "b", Needs: withData}, command))
		c.Advance(time.Minute)
		c.Always(c.hasOneWriter)

		heal := c.Partition("agent-2", "standby-1")
		c.KillLeader()
		c.Advance(3 * time.Minute)
		heal()
		c.Advance(5 * time.Minute)

		require.Len(t, c.starts["writer"], 2)
		require.Equal(t, []string{"writer"}, c.running())
	}
}

func (c *site) hasOneWriter() error {
	if len(c.Tasks()) > 1 {
		return errors.New("two attempts use the volume")
	}
	return nil
}
