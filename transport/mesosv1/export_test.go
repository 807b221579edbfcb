package mesosv1

import (
	"maps"
	"slices"
	"testing"

	"github.com/proffer-go/proffer/transport/mesosv1/internal/sessiontest"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// StreamID is the Mesos-Stream-Id of a subscription.
func StreamID(s *Stream) string { return s.id }

// TypeNamed is a message of the schema, such as "scheduler.Call".
var TypeNamed = wire.TypeNamed

// WorkedPayloads are the examples of testdata/sessions.md.
func WorkedPayloads(t *testing.T, section string, begins ...string) []string {
	return sessiontest.Payloads(t, "testdata/sessions.md", section, begins...)
}

// LimitUnsent replaces maxUnsent.
func (s *Server) LimitUnsent(bytes int) {
	s.answers.mu.Lock()
	defer s.answers.mu.Unlock()
	s.answers.limit = bytes
}

// LegacyWrites returns each legacy path, with the methods that change something there.
func LegacyWrites() map[string][]string {
	paths := map[string][]string{}
	for path, e := range legacyEndpoints {
		paths[path] = slices.Collect(maps.Keys(e.write))
	}
	return paths
}
