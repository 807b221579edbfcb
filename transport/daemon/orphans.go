package daemon

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/reaper"
)

// Tasks that cannot outlive their agent get SIGKILL when it crashes. Its next run does not know which resources the surviving processes
// hold. So the whole agent is sick until they are gone (docs/failures.md §8).

const (
	orphansPoll = 200 * time.Millisecond
	orphansWait = 5 * time.Second // their parent processes may note them so long after the agent's start
)

// sickness joins the two causes for which an agent gets no new tasks.
type sickness struct {
	tell func(why string)

	mu             sync.Mutex
	orphans, check string
}

func (s *sickness) set(cause *string, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if *cause != why {
		*cause = why
		s.tell(cmp.Or(s.orphans, s.check))
	}
}

// setCheck takes the result of the health check.
func (s *sickness) setCheck(why string) { s.set(&s.check, why) }

// findOrphans reports whether processes that are noted in dir still run.
func (s *sickness) findOrphans(dir string) bool {
	why := reaper.Orphans(dir)
	if why != "" {
		why = "processes from before the agent's restart have survived SIGKILL: " + why
	}
	s.set(&s.orphans, why)
	return why != ""
}

// watchOrphans looks for them at once, and then until they are gone or stop is called.
func (s *sickness) watchOrphans(dir string) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	began, found := time.Now(), s.findOrphans(dir)
	var watching sync.WaitGroup
	watching.Go(func() {
		for found || time.Since(began) < orphansWait {
			select {
			case <-ctx.Done():
				return
			case <-time.After(orphansPoll):
				found = s.findOrphans(dir)
			}
		}
	})
	return func() error {
		cancel()
		watching.Wait()
		return nil
	}
}
