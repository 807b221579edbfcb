package browsertest

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	library "github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/console"
)

const work library.Func[string, string] = "work"

// service is a program of proffer.Start with one worker of 2 cpus. Its function does what its input says.
type service struct {
	*library.Cluster
	t     *testing.T
	url   string
	calls sync.WaitGroup
}

func startService(t *testing.T) *service {
	cluster, err := library.Start(library.Config{Jobs: batch.Config{AwaitFunction: time.Second}})
	require.NoError(t, err)

	s := &service{Cluster: cluster, t: t}
	page := console.Embed(cluster.Master(), console.Options{})
	t.Cleanup(func() {
		s.calls.Wait()
		_ = page.Close()
		_ = cluster.Close()
	})
	s.url = closeLater(t, httptest.NewServer(page)).URL

	handler := work.Executor(func(ctx context.Context, order string) (string, error) {
		switch order {
		case "hang":
			<-ctx.Done()
		case "fail":
			return "", errors.New(strings.Repeat("a long story ", 800))
		case "panic":
			panic("oh no")
		}
		return "", ctx.Err()
	})

	attributes := "flags:" + strings.Repeat("avx", 60)
	_, err = cluster.AddAgent(library.Agent{Name: "worker", Resources: "cpus:2;mem:1024", Attributes: attributes}, handler)
	require.NoError(t, err)
	return s
}

// hang makes a call that lasts until the test ends.
func (s *service) hang(job queue.Job) {
	s.calls.Go(func() { _, _ = work.Do(s.t.Context(), s.Jobs(), job, "hang") })
}

func TestEachJobHasItsOwnCause(t *testing.T) {
	s := startService(t)
	ctx := visit(t, s.url)

	s.hang(queue.Job{Role: "keys", Key: "account-7"})
	s.hang(queue.Job{Role: "slots", Semaphore: "licence", SemaphoreLimit: 1})
	shows(t, ctx, "2 tasks running")

	for range 3 {
		s.hang(queue.Job{Role: "keys", Key: "account-7"})
		s.hang(queue.Job{Role: "slots", Semaphore: "licence", SemaphoreLimit: 1})
	}
	for range 45 {
		s.hang(queue.Job{Role: "mixed"})
	}
	s.hang(queue.Job{ID: "giant", Role: "mixed", Needs: resource.MustParse("cpus:64")})

	rowMatches(t, ctx, "keys", "3 tasks.*key")
	rowMatches(t, ctx, "slots", "3 tasks.*licence")
	rowMatches(t, ctx, "mixed", "1 task of 64 CPUs, job giant. It cannot start.*45 tasks of 1 CPU.*busy")

	explained := strings.TrimPrefix(s.Jobs().Explain("giant"), "waits: ")
	require.Contains(t, text(t, ctx), explained[1:])
}

func TestEachFailedCallIsListed(t *testing.T) {
	s := startService(t)
	do := func(ctx context.Context, f library.Func[string, string], id, order string) error {
		_, err := f.Do(ctx, s.Jobs(), queue.Job{ID: queue.JobID(id)}, order)
		return err
	}

	require.Error(t, do(t.Context(), work, "long", "fail"))
	require.Error(t, do(t.Context(), work, "panics", "panic"))
	require.Error(t, do(t.Context(), "wrok", "misspelt", ""))
	require.Error(t, do(t.Context(), work, "large", strings.Repeat("x", 20<<20)))

	hurried, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	require.Error(t, do(hurried, work, "late", "hang"))

	for i := range 1100 {
		require.NoError(t, do(t.Context(), work, fmt.Sprint("good", i), ""))
	}

	ctx := visit(t, s.url+"/#tasks?state=failed")
	for _, row := range []string{"long.*a long story", "panics.*oh no", "misspelt.*failed.*wrok", "large.*its input has", "late.*deadline passed"} {
		matches(t, ctx, "tbody tr", row)
	}
	require.Less(t, len(text(t, ctx)), 2000)

	ask[any](t, ctx, "[...document.querySelectorAll('tbody tr')].find((row) => row.innerText.includes('oh no')).querySelector('a').click()")
	matches(t, ctx, "dd pre", `oh no.*\n.*\.go:\d+.*\n`)

	goTo(t, ctx, "agents", "")
	require.NotContains(t, text(t, ctx), "avxavx")
	ask[any](t, ctx, "document.querySelector('summary').click()")
	shows(t, ctx, "avxavx")
}
