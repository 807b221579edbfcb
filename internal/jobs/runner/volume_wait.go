package runner

import (
	"fmt"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
)

// A command cannot start while the disk of its volume is missing. That fails at once, so a run would use up all its commands and retries
// within seconds. This file lets the command wait for the disk instead. It has not started, so it still runs at most once.

const (
	firstVolumePause   = 5 * time.Second
	longestVolumePause = 5 * time.Minute

	// maxVolumeTries ends the wait after about a day, because a submitted run stores each launch.
	maxVolumeTries = 300
)

// mayAwaitVolume reports whether c waits for its volume after a launch that has ended with this status.
func (r *Run) mayAwaitVolume(c *Command, last msg.TaskStatus) bool {
	hasTriesLeft := c.unstartedTries() < maxVolumeTries
	return r.AwaitsVolumes && taskmeta.LacksVolume(last) && hasTriesLeft
}

// unstartedTries returns how many launches of c have not led to an attempt.
func (c *Command) unstartedTries() int { return c.Tries - c.Restarts }

// awaitVolume queues c anew after an exponential backoff. Until then, the queue keeps it off the agent that could not start it.
func (r *Run) awaitVolume(c *Command) {
	pause := firstVolumePause
	for n := 1; n < c.unstartedTries() && pause < longestVolumePause; n++ {
		pause = min(2*pause, longestVolumePause)
	}

	c.volumeRetry = r.s.now().Add(pause)
	delete(r.s.agents.avoiding, c.job)

	tries := c.Tries
	r.s.host.After(pause, func() {
		stillWaits := r.open[c.Position] == c && c.Tries == tries
		if stillWaits {
			r.drop(c)
			r.Again(c.Position, c.Attempt)
		}
	})
}

// WhyNoVolume explains the wait of the first command whose volume was not usable. It returns "" if no command waits for that.
func (r *Run) WhyNoVolume() string {
	for _, c := range r.sortedOpen() {
		left := c.volumeRetry.Sub(r.s.now())
		if !c.launched && left > 0 {
			seconds := (left + time.Second - 1).Truncate(time.Second)
			return fmt.Sprintf("it tries again in %v. On %s, %s", seconds, c.On.Hostname, c.Status.Message)
		}
	}
	return ""
}
