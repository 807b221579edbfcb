package formats

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// savedQueue is what a program stores of its queue.
type savedQueue struct {
	Weights []role.Weight
	Quota   []quota.Config
	Agents  []queue.AgentStatus
	Jobs    []queue.Status
}

const savedAt = offer.Time(time.Hour)

// JSON restores every queue. YAML does too, except that it returns an error for resources that Parse rejects.
func TestRandomQueuesSurviveStorage(t *testing.T) {
	random := long.Rand(t)
	rejected := 0

	for range long.Or(t, 150, 40) {
		saved := randomQueue(t, random)
		want := saved.restore(t)

		var fromJSON savedQueue
		require.NoError(t, json.Unmarshal(must(json.Marshal(saved)), &fromJSON))
		require.Equal(t, saved, fromJSON)
		require.Equal(t, want, fromJSON.restore(t))

		for _, l := range yamlLibraries {
			var fromYAML savedQueue
			if err := l.read(must(l.write(saved)), &fromYAML); err != nil {
				require.ErrorIs(t, err, resource.ErrPredefined, l.name)
				rejected++
				continue
			}
			require.Equal(t, want, fromYAML.restore(t), l.name)
		}
	}
	t.Logf("YAML returned %d errors", rejected)
}

func (s savedQueue) config() queue.Config {
	return queue.Config{Weights: s.Weights, Quota: s.Quota, Reclaim: queue.ForGuarantees | queue.ForPriority}
}

// restore returns the jobs of a restored queue: at first, and after each of some rounds in which the oldest job ends.
func (s savedQueue) restore(t *testing.T) [][]queue.Status {
	q := must(queue.New(s.config()))
	for _, agent := range s.Agents {
		require.NoError(t, q.AddAgent(savedAt, agent.Agent))
	}
	for _, job := range s.Jobs {
		require.NoError(t, q.RestoreStatus(savedAt, job))
	}

	var history [][]queue.Status
	for range 4 {
		require.NoError(t, q.Check())
		jobs := q.Jobs()
		history = append(history, jobs)

		if _, running := q.Counts(); running > 0 {
			require.NoError(t, q.Finish(savedAt, jobs[0].Job.ID))
		}
		q.Poll(savedAt, new(queue.Batch))
	}
	return history
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func randomQueue(t *testing.T, random *rand.Rand) savedQueue {
	saved := savedQueue{
		Weights: []role.Weight{{Role: "ml", Weight: pick(random, 0.5, 3)}},
		Quota:   []quota.Config{must(quota.Parse("web", pick(random, "", "cpus:2"), pick(random, "", "cpus:4;gpus:0")))},
	}
	q := must(queue.New(saved.config()))

	for i := range 1 + random.IntN(3) {
		total := pick(random, "cpus:4", "cpus:2;cpus(ml):2") + ";mem:4096;" + pick(random, "", "gpus:2", "gpus(ml):2", "gpus:1;gpus(ml):1")
		require.NoError(t, q.AddAgent(0, offer.AgentSpec{
			ID:         offer.AgentID(fmt.Sprint("n", i)),
			Total:      resource.MustParse(total),
			Attributes: must(resource.ParseAttributes(pick(random, "", "zone:west", "zone:east;level:2"))),
		}))
	}

	for i := range 1 + random.IntN(10) {
		now := offer.Time(i) * offer.Time(time.Second)
		require.NoError(t, q.Submit(now, randomJob(random, queue.JobID(fmt.Sprint(i)))))
		q.Poll(now, new(queue.Batch))

		job := pick(random, q.Jobs()...)
		if job.State == queue.Waiting {
			continue
		}
		switch random.IntN(6) {
		case 0:
			require.NoError(t, q.Requeue(now, job.Job.ID))
		case 1:
			require.NoError(t, q.SetEnding(now, job.Job.ID, queue.Requeued))
		case 2:
			require.NoError(t, q.FinishMember(now, job.Job.ID, len(job.Finished)))
		}
	}

	saved.Agents = q.Agents()
	saved.Jobs = q.Jobs()
	return saved
}

func randomJob(random *rand.Rand, id queue.JobID) queue.Job {
	west := offer.Where(map[string]string{"zone": "west"})
	job := queue.Job{
		ID:          id,
		Role:        pick[role.Name](random, "ml", "ml/a", "web", "*"),
		Count:       pick(random, 0, 1, 2),
		Takes:       pick(random, 0, 90*time.Second),
		Priority:    pick(random, 0, -1, 5),
		Constraints: pick(random, nil, nil, nil, west),
		Prefer:      pick(random, nil, west),
		Hosts:       pick(random, nil, nil, []offer.AgentID{"n0", "n1"}),
		Key:         pick(random, "", "", "", "null"),
		Hold:        random.IntN(10) == 0,
		Apart:       random.IntN(5) == 0,
		Protected:   random.IntN(5) == 0,
	}
	if random.IntN(5) == 0 {
		job.Semaphore, job.SemaphoreLimit = "licence", 2
	}

	needs := pick(random, "cpus:0.5", "cpus:1;mem:512", "cpus:2")
	switch random.IntN(16) {
	case 0:
		needs += pick(random, ";ports:2", ";gpus:0.25")
	case 1, 2:
		needs += ";gpus:1"
	case 3, 4, 5:
		job.GPUShare = pick(random, 0.001, 0.5, 1)
	}
	job.Needs = resource.MustParse(needs, resource.ForeignNames())
	return job
}
