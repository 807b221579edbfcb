package usertext

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

const quoteMarks = "\"'`´“”„‟‘’‚‛«»‹›"

// Quote returns the position of the first quotation mark, or -1 if there is none. An apostrophe between letters, as in пам'ять, does not
// count.
func Quote(s string) int {
	before := rune(0)
	for i, c := range s {
		if strings.ContainsRune(quoteMarks, c) && c != utf8.RuneError {
			after, _ := utf8.DecodeRuneInString(s[i+utf8.RuneLen(c):])
			if c != '\'' && c != '’' || !unicode.IsLetter(before) || !unicode.IsLetter(after) {
				return i
			}
		}
		before = c
	}
	return -1
}

// Pasted returns the position and length of the first quotation mark, # or =. at is -1 if there is none. Typed names do not have these
// characters. They are usually copied by mistake from a command line, a script or a comment.
func Pasted(s string) (at, length int) {
	at = Quote(s)
	if i := strings.IndexAny(s, "#="); i >= 0 && (at < 0 || i < at) {
		at = i
	}
	if at >= 0 {
		_, length = utf8.DecodeRuneInString(s[at:])
	}
	return at, length
}
