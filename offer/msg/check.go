package msg

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"
)

// CheckInfo tells a task's executor what to check while the task runs, and when. The result goes into [TaskStatus.Check] and has no
// other effect. Exactly one of Command, HTTP and TCP is set. The master only validates a check and passes it on: executors run it.
type CheckInfo struct {
	Command  *CommandInfo  // result: its exit status
	HTTP     *HTTPCheck    // result: the status of the response to a GET
	TCP      *TCPCheck     // result: whether a connection succeeds
	Delay    time.Duration // from the start of the task to the first check; 0: 15 s
	Interval time.Duration // between two checks; 0: 10 s
	Timeout  time.Duration // for one check; 0: 20 s
}

// HTTPCheck sends a GET to http://127.0.0.1:Port/Path, on the task's machine. So the task must listen on the loopback address too.
//
// As in Mesos, the request has the header "Accept: */*", and the whole response must arrive within the timeout. So a check of an endless
// stream fails. The command executor reads at most 1 GiB.
type HTTPCheck struct {
	Port   int    // 1 to 65535
	Path   string // "", or a path that begins with "/"
	Scheme string // only for health checks: "http" or "https"; "" means "http"
	// Statuses are the responses of a healthy task, each from 100 to 599. They are only for health checks. If empty, the executor
	// decides; Proffer's and Mesos's accept 200 to 399.
	Statuses []int
}

// TCPCheck connects to 127.0.0.1, on the task's machine. So the task must listen on the loopback address too.
type TCPCheck struct{ Port int } // 1 to 65535

// HealthCheckInfo tells a task's executor how to check whether the task works. The result goes into [TaskStatus.Healthy]. The
// executor kills a task after too many failures. The master only validates a health check and passes it on.
type HealthCheckInfo struct {
	CheckInfo
	Failures int           // consecutive failures before the task is killed; 0: 3; see [NeverKill]
	Grace    time.Duration // time after the start in which failures do not count, until a check has passed; 0: 10 s
}

// NeverKill as [HealthCheckInfo.Failures] makes a readiness check: the task is reported as unhealthy, and keeps running. Executors then
// report only the first result and each change of health. Mesos reports every failure.
const NeverKill = math.MaxInt32

// Default settings of checks.
const (
	checkDelay    = 15 * time.Second
	checkInterval = 10 * time.Second
	checkTimeout  = 20 * time.Second
	healthFails   = 3
	healthGrace   = 10 * time.Second
)

// WithDefaults returns c with defaults for all times that are 0. Executors use it.
func (c CheckInfo) WithDefaults() CheckInfo {
	c.Delay, c.Interval, c.Timeout = cmp.Or(c.Delay, checkDelay), cmp.Or(c.Interval, checkInterval), cmp.Or(c.Timeout, checkTimeout)
	return c
}

// WithDefaults returns h with defaults for all times and numbers that are 0. Executors use it.
func (h HealthCheckInfo) WithDefaults() HealthCheckInfo {
	h.CheckInfo = h.CheckInfo.WithDefaults()
	h.Failures, h.Grace = cmp.Or(h.Failures, healthFails), cmp.Or(h.Grace, healthGrace)
	return h
}

// CheckKind is the kind of a check, with the number used on the wire.
type CheckKind uint8

// The kinds of checks.
const (
	CheckUnknown CheckKind = 0 // no kind; invalid in a status
	CheckCommand CheckKind = 1
	CheckHTTP    CheckKind = 2
	CheckTCP     CheckKind = 3
)

var checkKinds = [...]string{"UNKNOWN", "COMMAND", "HTTP", "TCP"}

// String returns the wire name, for example COMMAND.
func (k CheckKind) String() string {
	if int(k) < len(checkKinds) {
		return checkKinds[k]
	}
	return fmt.Sprintf("CheckKind(%d)", uint8(k))
}

// Kind returns the kind of the check, or CheckUnknown unless exactly one is set.
func (c CheckInfo) Kind() CheckKind {
	switch [3]bool{c.Command != nil, c.HTTP != nil, c.TCP != nil} {
	case [3]bool{true, false, false}:
		return CheckCommand
	case [3]bool{false, true, false}:
		return CheckHTTP
	case [3]bool{false, false, true}:
		return CheckTCP
	}
	return CheckUnknown
}

// CheckStatus is the result of a task's last check. Only the field of its kind may be set. It is nil if no check has ended yet, or
// if the last one timed out.
type CheckStatus struct {
	Kind       CheckKind
	ExitCode   *int  // CheckCommand: the raw exit status
	HTTPStatus *int  // CheckHTTP: the status of the response
	Connected  *bool // CheckTCP
}

// ErrCheckStatus means that a CheckStatus has no kind, or a result of another kind.
var ErrCheckStatus = errors.New("malformed result of a check")

// Validate returns an error that wraps ErrCheckStatus if s has no kind or a result of another kind. nil is valid.
func (s *CheckStatus) Validate() error {
	if s == nil {
		return nil
	}
	if s.Kind == CheckUnknown || int(s.Kind) >= len(checkKinds) {
		return fmt.Errorf("%w: its kind is %v; name COMMAND, HTTP or TCP", ErrCheckStatus, s.Kind)
	}
	if s.ExitCode != nil && s.Kind != CheckCommand || s.HTTPStatus != nil && s.Kind != CheckHTTP || s.Connected != nil && s.Kind != CheckTCP {
		return fmt.Errorf("%w: it is of kind %v, and has the result of another one", ErrCheckStatus, s.Kind)
	}
	return nil
}
