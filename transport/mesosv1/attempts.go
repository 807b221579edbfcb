package mesosv1

import (
	"context"
	"fmt"
	"net/http"

	"github.com/proffer-go/proffer/offer/msg"
)

// attemptHeader carries the Session and the Attempt of a SUBSCRIBE, for which Mesos has no fields.
const attemptHeader = "Proffer-Attempt"

type attemptKey struct{}

// withAttempt returns the context for the requests of a subscription. So the header follows redirects.
func withAttempt(ctx context.Context, s msg.Subscribe) context.Context {
	if s.Session.IsZero() {
		return ctx
	}
	return context.WithValue(ctx, attemptKey{}, fmt.Sprintf("%x %d", s.Session[:], s.Attempt))
}

// writeAttempt sets the header from the request's context.
func writeAttempt(r *http.Request) {
	if text, ok := r.Context().Value(attemptKey{}).(string); ok {
		r.Header.Set(attemptHeader, text)
	}
}

// readAttempt completes a subscription from the header, if the request has it.
func readAttempt(r *http.Request, s *msg.Subscribe) error {
	text := r.Header.Get(attemptHeader)
	if text == "" {
		return nil
	}
	var session []byte
	if _, err := fmt.Sscanf(text+"\n", "%x %d\n", &session, &s.Attempt); err != nil || len(session) != len(s.Session) {
		return refuse(http.StatusBadRequest, "The header %s is %.80q: send 32 hexadecimal digits, a space and a number", attemptHeader, text)
	}
	s.Session = msg.UUID(session)
	return nil
}
