package transporttest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// The samples have every message, action and operation that the source declares.
func TestSamplesHaveEveryType(t *testing.T) {
	var sent strings.Builder
	for _, m := range samples() {
		text, err := msg.Marshal(m)
		require.NoError(t, err)
		sent.Write(text)
	}
	marker, declared := regexp.MustCompile(`func \((\w+)\) is(?:Message|Action|Op)\(`), 0
	for _, pattern := range []string{"../../offer/msg/*.go", "../../reservation/*.go"} {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, file := range files {
			source, err := os.ReadFile(file)
			require.NoError(t, err)
			for _, m := range marker.FindAllStringSubmatch(string(source), -1) {
				declared++
				require.True(t, strings.Contains(sent.String(), `"type":"`+m[1]+`"`), "add %s to samples.go", m[1])
			}
		}
	}
	require.Greater(t, declared, len(messageTypes))
}

func TestMessageHasItsSize(t *testing.T) {
	text, err := msg.Marshal(messageOf(1000))
	require.NoError(t, err)
	require.Len(t, text, 1000)
}
