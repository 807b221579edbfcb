package usertext_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/internal/base/usertext"
	_ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed
)

// docs/resources.md §3: the encodings that editors save in.
func TestDecode(t *testing.T) {
	for _, c := range []struct{ name, file, want, err string }{
		{name: "nothing"},
		{name: "UTF-8", file: "é:1\r\n", want: "é:1\r\n"},
		{name: "one character", file: "a", want: "a"},
		{name: "mark", file: "\xEF\xBB\xBFcpus:1", want: "cpus:1"},
		{name: "two marks", file: "\xEF\xBB\xBF\xEF\xBB\xBFcpus:1", want: "cpus:1"},
		{name: "mark alone", file: "\xEF\xBB\xBF"},
		{name: "UTF-16, little end first", file: "\xFF\xFEa\x00\xE9\x00\x3D\xD8\x00\xDE", want: "aé😀"},
		{name: "UTF-16, big end first", file: "\xFE\xFF\x00a\x00\xE9\xD8\x3D\xDE\x00", want: "aé😀"},
		{name: "UTF-16 without a mark", file: "a\x00b\x00", err: "line 1 has a zero byte"},
		{name: "UTF-16 without a mark, big end first", file: "\x00a\x00b", err: "line 1 has a zero byte"},
		{name: "UTF-16, cut off", file: "\xFF\xFEa\x00b", want: "a\uFFFD"},
		{name: "UTF-32", file: "\xFF\xFE\x00\x00a\x00\x00\x00", err: "line 1 has a zero byte"},
		{name: "UTF-32, big end first", file: "\x00\x00\xFE\xFF\x00\x00\x00a", err: "line 1 has a zero byte"},
		{name: "UTF-32 without a mark", file: "a\x00\x00\x00", err: "line 1 has a zero byte"},
		{name: "Windows-1252 after a mark", file: "\xEF\xBB\xBFr\xE9gion:1", err: "which is not UTF-8"},
		{name: "Windows-1252", file: "r\xE9gion:1", err: "byte 1 is 0xe9, which is not UTF-8"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := usertext.Decode([]byte(c.file))
			if c.err != "" {
				require.ErrorIs(t, err, usertext.ErrEncoding)
				require.ErrorContains(t, err, c.err)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.want, string(got))
			text, err := usertext.TrimMark(c.file)
			if strings.HasPrefix(c.name, "UTF-16") {
				require.ErrorContains(t, err, "this is UTF-16")
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.want, text)
		})
	}
}

// What is no UTF-8 either is for others to find.
func TestTrimMarkLeavesTheRest(t *testing.T) {
	for _, s := range []string{"", "a", "\xE9t\xE9", "\xF0", "ключ", "€"} {
		got, err := usertext.TrimMark(s)
		require.NoError(t, err)
		require.Equal(t, s, got)
	}
}

// docs/resources.md §3: what nobody sees is found and named.
func TestInvisible(t *testing.T) {
	for s, want := range map[string]string{
		"a\u00a0b": "U+00A0 (no-break space)", "\ufeffcpus": "U+FEFF (byte order mark)", "cpus\u200b": "U+200B (zero-width space)",
		"cp\u00adus": "U+00AD (soft hyphen)", "a\u202eb": "U+202E (mark of direction)", "a\u2066": "U+2066 (mark of direction)",
		"a\x00": "U+0000 (null)", "\x1b[2J": "U+001B (escape)", "a\u0085": "U+0085 (next line)", "a\u2003b": "U+2003 (unusual space)",
		"a\u2028": "U+2028 (line separator)", "a\u3000b": "U+3000 (ideographic space)", "\u3164": "U+3164 (Hangul filler)",
		"a\u2800": "U+2800 (blank Braille pattern)", "a\ufe0f": "U+FE0F (variation selector)", "1\ufe0f": "U+FE0F (variation selector)",
		"a\u200db": "U+200D (zero-width joiner)", "a\u200cb": "U+200C (zero-width non-joiner)", "می\u200c": "U+200C (zero-width non-joiner)",
		"a\U000e0041": "U+E0041 (invisible character)", "😀\u200d": "U+200D (zero-width joiner)", "a\tb": "U+0009 (tab)", "a\x07": "U+0007 (control character)",
		"😀\ufe0f\ufe0f": "U+FE0F (variation selector)", "😀\u200d\u200d😀": "U+200D (zero-width joiner)", "a\u2061b": "U+2061 (invisible character)",
	} {
		at, name := usertext.Invisible(s, "")
		require.Equal(t, want, name, "%+q", s)
		require.GreaterOrEqual(t, at, 0)
	}
	at, _ := usertext.Invisible("é\u00a0", "")
	require.Equal(t, 2, at)
}

// docs/resources.md §3: letters and signs of any writing stay, with the joiners that they need.
func TestVisible(t *testing.T) {
	for _, s := range []string{
		"", "c pus", "ключ", "größe", "e\u0301", "内存", "メモリ", "한글", "ذاكرة", "זיכרון", "ไทย", "می\u200cخواهم", "क्\u200dष", "ශ්\u200dරී", "ന്\u200d", "葛\U000e0100",
		"❤\ufe0f", "👩\u200d💻", "👩🏽\u200d🚒", "🏳\ufe0f\u200d🌈", "❤\ufe0f\u200d🔥", "1\ufe0f⃣", "🏴\U000e0067\U000e0062\U000e0065\U000e006e\U000e0067\U000e007f", "↔\ufe0f", "®", "½", "µ", "\u0600٣", "\xff",
	} {
		at, name := usertext.Invisible(s, "")
		require.Equal(t, -1, at, "%+q: %s", s, name)
	}
	at, _ := usertext.Invisible("a\r\n\tb", "\t\r\n")
	require.Equal(t, -1, at)
}

// No text makes the functions panic, and what was decoded needs no more decoding.
func TestAnyBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := rapid.SliceOf(rapid.SampledFrom([]byte{0, 'a', 0xEF, 0xBB, 0xBF, 0xFE, 0xFF, 0xD8, 0xDC, 0xE2, 0x80, 0x8D})).Draw(t, "b")
		usertext.Invisible(string(b), "")
		text, err := usertext.Decode(b)
		if err != nil {
			return
		}
		again, err := usertext.Decode(text)
		require.NoError(t, err)
		require.Equal(t, string(text), string(again))
	})
}

func TestEdits(t *testing.T) {
	for typed, want := range map[string]int{"limits": 0, "limts": 1, "limmits": 1, "linits": 1, "limist": 1, "lmiit": 2, "": 6} {
		require.Equal(t, want, usertext.Edits(typed, "limits"), typed)
		require.Equal(t, want, usertext.Edits("limits", typed), typed)
	}
}
