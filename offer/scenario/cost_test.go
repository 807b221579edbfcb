package scenario_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/scenario"
)

// A file that exceeds a limit is refused by counting, before it is decoded. This needs no memory except one copy of the text.
//
// docs/allocator.md §8
func TestBoundsAreNoticedEarly(t *testing.T) {
	long.Only(t, "reads 45 MB")
	const many = 3_000_000
	repeat := func(before, one, after string) []byte {
		return []byte(before + strings.Repeat(one+",", many) + one + after)
	}
	for what, data := range map[string][]byte{
		"steps":          repeat(`{"cases":[{"name":"c","steps":[`, `{}`, `]}]}`),
		"steps in steps": repeat(`{"cases":[{"name":"c","steps":[{"op":"atomic","ops":[`, `{}`, `]}]}]}`),
		"cases":          repeat(`{"cases":[`, `{}`, `]}`),
		"entries":        repeat(`{"cases":[{"name":"c","steps":[{"op":"whitelist","hosts":[`, `""`, `]}]}]}`),
		"options":        repeat(`{"cases":[{"name":"c","options":{"fairness_exclude":[`, `""`, `]},"steps":[]}]}`),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := scenario.Parse(data, scenario.Bounds{})
		runtime.ReadMemStats(&after)
		require.ErrorIs(t, err, scenario.ErrBound, what)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(len(data)+1<<20), what)
	}
}

// The count is the same as that of the decoder, also with quotes, escapes and lists in notes for people.
//
// docs/allocator.md §8
func TestBoundsCountWhatIsRead(t *testing.T) {
	text := `{"cases":[{"name":"a\\\"{[,\\","steps":[ {"op":"pause","comment":[1,2,3,4,5,{"ops":[{},{},{}]}]}, {"op":"atomic","ops":[{"op":"pause"}]} ],` +
		`"replays":[{},{},{},{}]},{"name":"b","Steps":[{"op":"whitelist","hosts":["x,\"y","z"]}]}],"more":[[],[],[]]}`
	_, err := scenario.Parse([]byte(text), scenario.Bounds{Cases: 2, Steps: 3, Items: 2})
	require.NoError(t, err)
	for _, b := range []scenario.Bounds{{Cases: 1}, {Steps: 2}, {Items: 1}} {
		_, err := scenario.Parse([]byte(text), b)
		require.ErrorIs(t, err, scenario.ErrBound, b)
	}
}

// Names with invisible characters are refused in every field of a step.
//
// docs/allocator.md §8
func TestInvisibleCharactersInEveryName(t *testing.T) {
	for _, step := range []string{
		`{"op":"remove_agent","agent":"A%s"}`, `{"op":"remove_framework","framework":"%sF"}`, `{"op":"suppress","framework":"F","roles":["r%s"]}`,
		`{"op":"add_agent","agent":"A","resources":"cpu%ss:1"}`, `{"op":"add_agent","agent":"A","resources":"","hostname":"h%s"}`,
		`{"op":"whitelist","hosts":["%sh"]}`, `{"op":"add_agent","agent":"A","resources":"","used":{"F%s":{"role":"r","resources":""}}}`,
		`{"op":"add_framework","framework":"F","roles":["r"],"constraints":{"role_constraints":{"r":{"groups":[{"attribute_constraints":[{"selector":{"attribute_name":"rack%s"},"predicate":{"exists":{}}}]}]}}}}`,
	} {
		for hidden, name := range map[string]string{"\u00a0": "no-break space", "\u200b": "zero-width space", "\ufeff": "byte order mark"} {
			_, err := scenario.Parse(fmt.Appendf(nil, `{"cases":[{"name":"c","steps":[`+step+`]}]}`, hidden), scenario.Bounds{})
			require.ErrorContains(t, err, name, step)
		}
	}
}
