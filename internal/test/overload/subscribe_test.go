package overload

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport"
)

// transports has both ways to a master.
var transports = map[string]func(*cluster) transport.Transport{
	"link": func(c *cluster) transport.Transport { return c.overLink() },
	"HTTP": func(c *cluster) transport.Transport { return c.overHTTP() },
}

// addRunning starts a fast master and an agent, and returns a scheduler whose task runs.
func (c *cluster) addRunning(links transport.Transport) *plainScheduler {
	c.startMaster(masterSetup{})
	c.addAgent()

	s := c.addPlain("team", links)
	c.within(time.Minute, "the task", func() bool { return c.started.Load() == 1 })
	return s
}

// stall keeps the master from handling inputs. It returns when that has begun.
func (c *cluster) stall(m *runningMaster, d time.Duration) {
	began := make(chan struct{})
	c.running.Go(func() {
		_ = m.node.Do(c.ctx, func(*master.Machine) {
			close(began)
			sleep(c.ctx, d)
		})
	})
	<-began
}

// docs/frameworks.md §1: a scheduler without an id becomes one framework, also at a master that answers each repetition.
func TestARepetitionAddsNoFramework(t *testing.T) {
	for name, links := range transports {
		for _, isOlder := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", older master ", isOlder), func(t *testing.T) {
				inCluster(t, func(t *testing.T, c *cluster) {
					m := c.startMaster(masterSetup{answersRepetitions: isOlder})
					time.Sleep(time.Second)

					c.stall(m, 25*time.Second)
					s := c.addPlain("team", links(c))
					time.Sleep(time.Minute)

					assert.True(t, s.subscribed.Load())
					assert.Zero(t, s.faults.Load())
					assert.Zero(t, m.lostLinks.Load())
					assert.EqualValues(t, 1, m.frameworks.Load())

					answersEach := isOlder && name == "link" // over HTTP, the client sends no repetition
					assert.Equal(t, answersEach, m.welcomes.Load() > 1)
				})
			})
		}
	}
}

// docs/frameworks.md §1: Revive and Suppress count while a subscription waits, even beside an update that the master will refuse.
func TestReviveAndSuppressSurviveARefusedUpdate(t *testing.T) {
	const delay = 15 * time.Second

	for name, links := range transports {
		for kind, setup := range map[string]masterSetup{
			"it accepts the first copy": {},
			"it accepts a later copy":   {firstWrite: delay},
			"it accepts each copy":      {answersRepetitions: true},
		} {
			for _, revives := range []bool{true, false} {
				t.Run(fmt.Sprint(name, ", ", kind, ", revives ", revives), func(t *testing.T) {
					inCluster(t, func(t *testing.T, c *cluster) {
						s := c.addRunning(links(c))
						before, meanwhile := s.driver.Revive, s.driver.Suppress
						if revives {
							before, meanwhile = meanwhile, before
						}
						require.NoError(t, before())
						time.Sleep(time.Second)

						m := c.startMaster(setup)
						if setup.firstWrite == 0 {
							c.stall(m, delay)
						}

						// A repetition may or may not follow the calls.
						time.Sleep(delay - time.Duration(1+c.random.IntN(5000))*time.Millisecond)
						wider := s.info
						wider.Roles = []role.Name{"team", forbidden}
						require.NoError(t, s.driver.UpdateFramework(wider))
						require.NoError(t, meanwhile())

						c.within(10*time.Second, "the subscription", s.subscribed.Load)
						time.Sleep(10 * time.Second)

						offers := s.offers.Load()
						c.addAgent()
						time.Sleep(10 * time.Second)
						assert.Equal(t, revives, s.offers.Load() > offers, "it gets offers")
						assert.Zero(t, s.faults.Load())
					})
				})
			}
		}
	}
}

// A master drops subscriptions until it leads, and then waits only 30 s for a framework without a failover timeout.
func TestASchedulerReturnsAsSoonAsItsMasterLeads(t *testing.T) {
	for name, links := range transports {
		for _, setup := range []masterSetup{
			{firstWrite: 3 * time.Second, hidesLead: true},
			{firstWrite: 10 * time.Second, hidesLead: true},
			{firstWrite: 10 * time.Second, hidesLead: true, wrapsPort: true},
			{firstWrite: 10 * time.Second},
		} {
			t.Run(fmt.Sprint(name, ", leads after ", setup.firstWrite, ", hidden ", setup.hidesLead, ", wrapped ", setup.wrapsPort), func(t *testing.T) {
				inCluster(t, func(t *testing.T, c *cluster) {
					s := c.addRunning(links(c))

					c.startMaster(setup)
					time.Sleep(setup.firstWrite)
					require.False(t, s.subscribed.Load())
					c.within(4*time.Second, "the subscription", s.subscribed.Load)

					time.Sleep(time.Minute)
					assert.Zero(t, c.killed.Load())
				})
			})
		}
	}
}

// slowRequests delays each request.
type slowRequests struct {
	client *http.Client
	delay  time.Duration
}

func (s slowRequests) Do(r *http.Request) (*http.Response, error) {
	sleep(r.Context(), s.delay)
	return s.client.Do(r)
}

// The user has raised Client.Timeout. The dial and the subscription together take more than 75 s, but neither does alone.
func TestASchedulerGetsInAfterASlowDial(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		m := c.startMaster(masterSetup{})

		client := c.overHTTP()
		client.HTTP = slowRequests{client: c.client, delay: 50 * time.Second}
		client.Timeout = 2 * time.Minute
		s := c.addPlain("team", client)

		c.within(2*time.Minute, "the subscription", s.subscribed.Load)
		assert.EqualValues(t, 1, m.frameworks.Load())
	})
}
