package batch

import (
	"log/slog"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
)

// session is the scheduler's clock, and its way to the master. All parts of a Scheduler share it.
type session struct {
	driver    framework.Driver
	host      framework.HostDriver // nil: the driver has no timers, so work that is due waits for the next callback
	id        offer.FrameworkID
	connected bool
	now       offer.Time // of the current call

	nextWarning map[string]offer.Time // by its text
}

// warn writes to the log of the scheduler's host, each text at most once a minute.
func (s *session) warn(text string, args ...any) {
	d, hasLog := s.driver.(interface{ Logger() *slog.Logger })
	if !hasLog || s.now < s.nextWarning[text] {
		return
	}

	s.nextWarning[text] = s.now.Add(time.Minute)
	d.Logger().Warn(text, args...)
}
