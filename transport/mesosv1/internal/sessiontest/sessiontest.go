// Package sessiontest reads the worked examples of the API for the tests of the codec and of the server.
package sessiontest

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Payloads returns the JSON texts in a section of a Markdown file that start with one of begins.
func Payloads(t *testing.T, file, section string, begins ...string) []string {
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	_, text, _ := strings.Cut(string(page), "\n## "+section+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	var list []string
	for line := range strings.Lines(text) {
		for _, begin := range begins {
			if at := strings.Index(line, begin); at >= 0 {
				var payload json.RawMessage
				require.NoError(t, json.NewDecoder(strings.NewReader(line[at:])).Decode(&payload), line)
				list = append(list, string(payload))
			}
		}
	}
	require.GreaterOrEqual(t, len(list), len(begins))
	return list
}
