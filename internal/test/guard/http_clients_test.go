package guard_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// withoutPings matches code that uses Go's default client, or copies its transport. Both keep a dead HTTP/2 connection.
var withoutPings = regexp.MustCompile(`(?m)^[^/\n]*\bhttp\.(DefaultClient\b|DefaultTransport\b.*\.Clone\(|(Get|Head|Post|PostForm)\()`)

func TestHTTPClientsNoticeDeadConnections(t *testing.T) {
	t.Chdir(projectRoot)

	for dir, files := range packageFiles(t, ".") { // any order
		if dir == "internal/protocol/httpclient" || strings.HasPrefix(dir, "internal/test/") {
			continue
		}

		for _, name := range files {
			text, err := os.ReadFile(name)
			require.NoError(t, err)

			if strings.Contains(string(text), `"net/http"`) && withoutPings.Match(text) {
				t.Errorf("%s uses Go's default HTTP client; use httpclient.Default or httpclient.WithPings", name)
			}
		}
	}
}
