// Package httpclient has what the HTTP clients of masters and agents share: the rule for repeating a request, the pings that find
// dead connections, and the names of proxies in errors.
package httpclient

import (
	"net/http"
	"strconv"
	"sync"
	"time"
)

// Final reports whether a request with this status would get the same answer again. Status 0 stands for no answer. After any other
// error status a client may repeat a request that is safe to repeat. A 404 is final only at the first contact: see Routes.
func Final(status int) bool {
	switch status {
	case 0, http.StatusTemporaryRedirect, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return false
	case http.StatusNotImplemented, http.StatusInsufficientStorage:
		return true
	}
	return status < 500
}

// Busy reports whether a status says that the request had no effect, and may succeed later. Then a client may repeat any request.
func Busy(status int) bool {
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
}

// longestWait limits Retry-After, so that a wrong header cannot stop a client for good.
const longestWait = 5 * time.Minute

// RetryAfter returns how long the client must wait before its next request, or 0.
func RetryAfter(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if seconds, _ := strconv.ParseUint(text, 10, 32); seconds > 0 { // the largest number after an overflow
		return min(time.Duration(seconds)*time.Second, longestWait)
	}
	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(h.Get("Date")) // the server's clock may differ from ours
	if err != nil {
		now = time.Now()
	}
	return min(max(until.Sub(now), 0), longestWait)
}

// Holds keeps Retry-After for a client whose caller decides when to try again. The zero value is ready for use by several goroutines.
type Holds struct {
	servers sync.Map // of hold, by name
}

type hold struct {
	until time.Time
	cause error
}

// Add records that a server has refused a request with cause, and wants no other for some time.
func (h *Holds) Add(server string, wait time.Duration, cause error) {
	if wait > 0 {
		h.servers.Store(server, &hold{time.Now().Add(wait), cause})
	}
}

// Check returns the cause of a server's refusal while the client must wait, and nil afterwards.
func (h *Holds) Check(server string) error {
	held, ok := h.servers.Load(server)
	if !ok {
		return nil
	}
	if held := held.(*hold); time.Now().Before(held.until) {
		return held.cause
	}
	h.servers.CompareAndDelete(server, held)
	return nil
}
