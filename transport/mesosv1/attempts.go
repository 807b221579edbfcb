package mesosv1

import (
	"context"
	"fmt"
	"net/http"

	"github.com/proffer-go/proffer/offer/msg"
)

// attemptHeader carries the Session and the Attempt of a SUBSCRIBE, for which Mesos has no fields.
const attemptHeader = "Proffer-Attempt"

// standingHeader carries its WantsStanding.
const standingHeader = "Proffer-Standing"

// attributesHeader carries its KeepsAttributes.
const attributesHeader = "Proffer-Keeps-Attributes"

type attemptKey struct{}

// withAttempt returns the context for the requests of a subscription. So the headers follow redirects.
func withAttempt(ctx context.Context, s msg.Subscribe) context.Context {
	return context.WithValue(ctx, attemptKey{}, s)
}

// writeAttempt sets the headers from the request's context.
func writeAttempt(r *http.Request) {
	s, _ := r.Context().Value(attemptKey{}).(msg.Subscribe)
	if !s.Session.IsZero() {
		r.Header.Set(attemptHeader, fmt.Sprintf("%x %d", s.Session[:], s.Attempt))
	}
	if s.WantsStanding {
		r.Header.Set(standingHeader, "1")
	}
	if s.KeepsAttributes {
		r.Header.Set(attributesHeader, "1")
	}
}

// readAttempt completes a subscription from the headers, if the request has them.
func readAttempt(r *http.Request, s *msg.Subscribe) error {
	s.WantsStanding = r.Header.Get(standingHeader) != ""
	s.KeepsAttributes = s.WantsStanding && r.Header.Get(attributesHeader) != "" // only extended offers can say what they omit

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
