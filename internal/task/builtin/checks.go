package builtin

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
)

// check is a periodic check of a task. The next check starts one interval after the last answer. If a health check fails too often, the
// task is killed.
type check struct {
	info msg.CheckInfo
	next offer.Time
	busy bool // a check runs

	// For health checks only.
	most     int        // failures in a row until the task is killed
	failures int        // in a row
	grace    offer.Time // failures before this time do not count, unless a check has passed
	passed   bool       // a check has passed
}

// newCheck returns the state of a check, or nil if c is nil.
func newCheck(now offer.Time, c *msg.CheckInfo) *check {
	if c == nil {
		return nil
	}
	i := c.WithDefaults()
	return &check{info: i, next: now.Add(i.Delay)}
}

// newHealth returns the state of a health check, or nil if h is nil.
func newHealth(now offer.Time, h *msg.HealthCheckInfo) *check {
	if h == nil {
		return nil
	}
	i := h.WithDefaults()
	c := newCheck(now, &i.CheckInfo)
	c.most, c.grace = i.Failures, now.Add(i.Grace)
	return c
}

// due returns the time of the next check.
func (c *check) due() offer.Time {
	if c == nil || c.busy {
		return never
	}
	return c.next
}

// begin reports whether the next check is due, and marks it as running.
func (c *check) begin(now offer.Time) bool {
	if c.due() > now {
		return false
	}
	c.busy = true
	return true
}

// answer marks the check as not running. It reports whether it was running.
func (c *check) answer(now offer.Time) bool {
	if c == nil || !c.busy {
		return false
	}
	c.busy, c.next = false, now.Add(c.info.Interval)
	return true
}

// Checked answers a Check. s has no value if the check failed or timed out.
func (m *Machine) Checked(now offer.Time, id msg.TaskID, health bool, s msg.CheckStatus) {
	m.CheckedBecause(now, id, health, s, "")
}

// CheckedBecause is like Checked. cause describes the result for people; if a health check has failed, the updates contain it.
func (m *Machine) CheckedBecause(now offer.Time, id msg.TaskID, health bool, s msg.CheckStatus, cause string) {
	m.at(now)
	t := m.find(id)
	switch {
	case t == nil:
	case health:
		if t.health.answer(m.now) {
			m.judge(t, t.health, healthy(t.health.info, s), cause)
		}
	case t.check.answer(m.now) && !reflect.DeepEqual(*t.checked, s):
		t.checked = &s
		m.update(t, msg.TaskStatus{State: msg.TaskRunning, Reason: msg.ReasonTaskCheckStatusUpdated})
	}
}

// judge handles the result of a health check. It kills a task after too many failures in a row.
func (m *Machine) judge(t *task, h *check, good bool, cause string) {
	unchanged := t.healthy != nil && *t.healthy == good
	neverKills := h.most >= msg.NeverKill // the HTTP API allows larger numbers
	inGrace := !h.passed && m.now <= h.grace

	switch {
	case unchanged && (good || neverKills), !good && inGrace:
		return
	case good:
		h.passed, h.failures = true, 0
	default:
		h.failures++
	}

	t.healthy = &good
	s := msg.TaskStatus{State: msg.TaskRunning, Reason: msg.ReasonTaskHealthCheckStatusUpdated}
	if !good && cause != "" {
		cause = ": " + cause
		s.Message = "its health check failed" + cause
	}
	m.update(t, s)

	if h.failures >= h.most {
		t.failedCheck = true
		m.kill(t, t.grace(), fmt.Sprintf("its health check failed %d times in a row%s", h.failures, cause))
	}
}

// healthy reports whether the result s means that the task is healthy.
func healthy(i msg.CheckInfo, s msg.CheckStatus) bool {
	switch {
	case s.ExitCode != nil:
		return *s.ExitCode == 0
	case s.HTTPStatus != nil && i.HTTP != nil && len(i.HTTP.Statuses) > 0:
		return slices.Contains(i.HTTP.Statuses, *s.HTTPStatus)
	case s.HTTPStatus != nil:
		return *s.HTTPStatus >= 200 && *s.HTTPStatus < 400
	}
	return s.Connected != nil && *s.Connected
}
