package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
)

func TestTablesLookAsThoseOfATabwriter(t *testing.T) {
	random := long.Rand(t)
	words := []string{"", "a", "two words", "größer…", "\t", "\xff", "line\nbreak", strings.Repeat("long", 30)}

	for range 50 {
		header := []string{"ID", "NAME", "RESOURCES"}[:1+random.IntN(3)]
		var want, got strings.Builder
		plain := tabwriter.NewWriter(&want, 0, 0, 2, ' ', 0)
		fmt.Fprintln(plain, strings.Join(header, "\t"))

		rows := make([]cellsRow, random.IntN(4))
		for i := range rows {
			var shown []string
			for range header {
				word := words[random.IntN(len(words))]
				rows[i] = append(rows[i], word)
				shown = append(shown, cmp.Or(cli.Printable(word), "-"))
			}
			fmt.Fprintln(plain, strings.Join(shown, "\t"))
		}

		require.NoError(t, plain.Flush())
		require.NoError(t, writeTable(&got, strings.Join(header, " "), rows))
		require.Equal(t, want.String(), got.String())
	}
}

func TestSortBySinceIsAStableSort(t *testing.T) {
	random := long.Rand(t)
	for count := range 40 {
		rows := make([]taskRow, count)
		for i := range rows {
			rows[i] = taskRow{ID: msg.TaskID(fmt.Sprint(i)), Since: time.Unix(random.Int64N(8), 0)}
		}

		want := slices.Clone(rows)
		slices.SortStableFunc(want, func(a, b taskRow) int { return a.Since.Compare(b.Since) })
		sortBySince(rows)
		require.Equal(t, want, rows)
	}
}
