package batch_test

import (
	"fmt"
	"hash/crc32"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// rankedTeam adds a scheduler that submits its job after a delay. The result counts the jobs that have not ended.
func rankedTeam(t *testing.T, c *offertest.Cluster, after time.Duration, jobs int, job queue.Job) *int {
	left := jobs
	s, err := batch.New(batch.Config{Now: c.Now, Ended: func(queue.JobID, msg.TaskStatus) { left-- }})
	require.NoError(t, err)
	c.Scheduler(msg.FrameworkInfo{Name: string(job.Role), Roles: []role.Name{job.Role}, Checkpoint: true, FailoverTimeout: time.Hour,
		Capabilities: msg.Capabilities{PartitionAware: true}}, s)
	c.After(after, func() {
		for i := range jobs {
			job.ID = queue.JobID(fmt.Sprint(job.Role, i))
			require.NoError(t, s.Submit(job, msg.TaskInfo{Name: string(job.Role), Command: &msg.CommandInfo{Value: "work"}}))
		}
	})
	return &left
}

// Small jobs fill a random cluster, while masters, agents and links fail. Prod stays in its pool, and no gang starves.
func TestRankingOutlastsFaults(t *testing.T) {
	long.Only(t, "simulates hours of random faults")
	ranking := offer.Ranking{
		Cost:     func(g offer.Agent) float64 { return g.Free().Quantity("cpus").Float() },
		Priority: func(_ offer.FrameworkID, r role.Name) int { return strings.Count(string(r), "prod") },
		Allow:    func(r role.Name, g offer.Agent) bool { return r != "prod" || !strings.HasPrefix(g.Hostname(), "spot") },
	}
	random := long.Rand(t)
	for round := range long.Or(t, 6, 2) {
		policy := []offer.Policy{ranking, struct{ offer.Policy }{ranking}}[round%2]
		opts := []offertest.Option{offertest.WithSeed(random.Uint64N(1e6)), offertest.WithRuns(1), offertest.WithRules(offer.DefaultRules(offer.V2)),
			offertest.WithPolicy(func() offer.Policy { return policy }), offertest.WithAgents(2+random.IntN(2), "cpus:4;mem:4096"),
			offertest.WithTasks(func(task *offertest.Task) { // small tasks do not end together
				lasts := 2 * time.Minute
				if task.Info.Name == "small" {
					lasts += time.Duration(crc32.ChecksumIEEE([]byte(task.Info.ID))%120) * time.Second
				}
				offertest.RunFor(lasts)(task)
			})}
		for i := range 2 + random.IntN(2) {
			name := fmt.Sprint("spot", i)
			opts = append(opts, offertest.WithAgent(msg.Node(name), msg.AgentInfo{Hostname: name, Resources: resource.MustParse("cpus:4;mem:4096")}))
		}
		guarantee, err := quota.Parse("prod", fmt.Sprint("cpus:", random.IntN(16)), "")
		require.NoError(t, err)
		whole := resource.MustParse("cpus:4;mem:64")
		offertest.CheckScheduler(t, func(c *offertest.Cluster) func() error {
			require.NoError(t, c.Operate(msg.UpdateQuota{Configs: []quota.Config{guarantee}, Force: true}))
			rankedTeam(t, c, time.Second, 1000, queue.Job{Role: "small", Needs: resource.MustParse("cpus:1;mem:64")})
			prod := rankedTeam(t, c, time.Minute, 3, queue.Job{Role: "prod", Count: 2, Needs: whole})
			lab := rankedTeam(t, c, time.Minute, 2, queue.Job{Role: "lab", Count: 2, Needs: whole})
			c.Always(func() error {
				for _, task := range c.Tasks() {
					if task.Info.Name == "prod" && strings.HasPrefix(string(task.Agent), "spot") {
						return fmt.Errorf("%s runs on %s", task.Info.ID, task.Agent)
					}
				}
				return nil
			})
			return func() error {
				if *prod+*lab > 0 {
					return fmt.Errorf("%d gangs of prod and %d of lab have not ended", *prod, *lab)
				}
				return nil
			}
		}, opts...)
	}
}
