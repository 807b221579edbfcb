package msg_test

import (
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
)

// docs/design.md §4: a short text cannot make the receiver of a link use much memory.
func TestShortItemsCannotFillTheMemory(t *testing.T) {
	long.Only(t, "decodes very long lists")
	many := func(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }

	const tasks = 500_000 * 64 / strconv.IntSize // with 32 bits, a task takes about half the memory
	for name, text := range map[string]string{
		"tasks":        `"type":"ReregisterAgent","tasks":` + many("{}", tasks),
		"launches":     `"type":"RunTasks","tasks":` + many("{}", tasks),
		"reservations": `"type":"ReregisterAgent","total":[{"name":"cpus","reservations":` + many("{}", 2_000_000) + "}]",
	} {
		b := []byte(`{"v":1,` + text + "}")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := msg.Unmarshal(b, msg.CodecBounds{Members: 2 * tasks})
		runtime.ReadMemStats(&after)
		require.ErrorIs(t, err, msg.ErrMessageBound, name)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(4*len(b)), name)
	}
}
