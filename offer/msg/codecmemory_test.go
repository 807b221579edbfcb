package msg_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
)

// docs/design.md §4: a short text cannot make the receiver of a link use much memory.
func TestShortItemsCannotFillTheMemory(t *testing.T) {
	many := func(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }
	for name, text := range map[string]string{
		"tasks":        `"type":"ReregisterAgent","tasks":` + many("{}", 500_000),
		"launches":     `"type":"RunTasks","tasks":` + many("{}", 500_000),
		"reservations": `"type":"ReregisterAgent","total":[{"name":"cpus","reservations":` + many("{}", 2_000_000) + "}]",
	} {
		b := []byte(`{"v":1,` + text + "}")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := msg.Unmarshal(b)
		runtime.ReadMemStats(&after)
		require.ErrorIs(t, err, msg.ErrMessageBound, name)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(4*len(b)), name)
	}
}
