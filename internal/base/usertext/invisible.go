package usertext

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ErrInvisible means that a name contains an invisible character.
var ErrInvisible = errors.New("remove the invisible character")

// Check returns an error if Invisible finds a character. The error wraps ErrInvisible, and has the position and name of the character.
func Check(s, but string) error {
	if at, name := Invisible(s, but); at >= 0 {
		return fmt.Errorf("byte %d is %s: %w", at, name, ErrInvisible)
	}
	return nil
}

// AllowStored returns nil for ErrInvisible, and otherwise err. Old versions accepted names with invisible characters, and their stored data
// must still open. So functions that return ErrInvisible must check for all other errors first.
func AllowStored(err error) error {
	if errors.Is(err, ErrInvisible) {
		return nil
	}
	return err
}

// Invisible returns the position and name of the first invisible character of s, such as "U+00A0 (no-break space)". at is -1 if there is
// none.
//
// Invisible characters are control characters, all spaces except the normal one, and the characters that Unicode calls ignorable: marks of
// direction and encoding, soft hyphens, and zero-width characters. Some are allowed where the script needs them: joiners between letters of
// scripts that join (Arabic, Devanagari …), and joiners, variation selectors and tags in emoji. The characters in but are allowed, too.
// Invalid UTF-8 is skipped.
func Invisible(s, but string) (at int, name string) {
	before := rune(0)
	for i, c := range s {
		if c >= ' ' && c < 0x7f || strings.ContainsRune(but, c) {
			before = c
			continue
		}
		if hidden(c) {
			after, _ := utf8.DecodeRuneInString(s[i+utf8.RuneLen(c):])
			if !needed(before, c, after) {
				return i, describe(c)
			}
		}
		before = c
	}
	return -1, ""
}

// hidden reports whether c is invisible.
func hidden(c rune) bool {
	return unicode.In(c, unicode.Cc, unicode.Zs, unicode.Zl, unicode.Zp, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point) ||
		unicode.Is(unicode.Cf, c) && !unicode.In(c, unicode.Prepended_Concatenation_Mark, unicode.Egyptian_Hieroglyphs) ||
		c == brailleBlank
}

const (
	nonJoiner    = 0x200C
	joiner       = 0x200D
	brailleBlank = 0x2800
	keycap       = 0x20E3
	blackFlag    = 0x1F3F4 // first character of the flags of regions; tags follow it
)

// joining are the scripts whose letters change if a joiner or a non-joiner is between them.
var joining = []*unicode.RangeTable{
	unicode.Arabic, unicode.Syriac, unicode.Mandaic, unicode.Nko, unicode.Adlam, unicode.Hanifi_Rohingya, unicode.Mongolian, unicode.Phags_Pa,
	unicode.Devanagari, unicode.Bengali, unicode.Gurmukhi, unicode.Gujarati, unicode.Oriya, unicode.Tamil, unicode.Telugu,
	unicode.Kannada, unicode.Malayalam, unicode.Sinhala, unicode.Khmer, unicode.Myanmar, unicode.Tibetan, unicode.Balinese, unicode.Javanese,
}

// needed reports whether the script needs the invisible character c between before and after.
func needed(before, c, after rune) bool {
	switch {
	case c == joiner && emoji(before) && emoji(after):
		return true
	case c == joiner && unicode.Is(unicode.Mn, before) && unicode.In(before, joining...): // in old texts in Malayalam
		return true
	case c == joiner || c == nonJoiner:
		return (unicode.In(before, joining...) || unicode.Is(unicode.Mn, before)) && unicode.In(after, joining...)
	case 0xE0020 <= c && c <= 0xE007F:
		return before == blackFlag || 0xE0020 <= before && before < 0xE007F
	case !unicode.Is(unicode.Variation_Selector, c):
		return false
	case 0x180B <= c && c <= 0x180F:
		return unicode.Is(unicode.Mongolian, before)
	case c == 0xFE0E || c == 0xFE0F:
		return emoji(before) && before != 0xFE0F || after == keycap && strings.ContainsRune("0123456789#*", before)
	}
	return unicode.In(before, unicode.Han, unicode.Myanmar)
}

// emoji reports whether c can be next to a joiner in an emoji.
func emoji(c rune) bool {
	return c > 0x7f && c != utf8.RuneError && unicode.Is(unicode.So, c) || 0x2190 <= c && unicode.Is(unicode.Sm, c) ||
		strings.ContainsRune("‼⁉ℹ〰\uFE0F", c) || 0x1F3FB <= c && c <= 0x1F3FF
}

var characterNames = map[rune]string{
	0x00: "null", '\t': "tab", '\n': "line feed", '\r': "carriage return", 0x1B: "escape", 0x7F: "delete", 0x85: "next line",
	0xA0: "no-break space", 0xAD: "soft hyphen",
	0x034F: "combining grapheme joiner", 0x061C: "Arabic letter mark", 0x115F: "Hangul filler", 0x1160: "Hangul filler", 0x180E: "Mongolian vowel separator",
	0x200B: "zero-width space", nonJoiner: "zero-width non-joiner", joiner: "zero-width joiner", 0x200E: "left-to-right mark", 0x200F: "right-to-left mark",
	0x2028: "line separator", 0x2029: "paragraph separator", 0x202F: "narrow no-break space", 0x2060: "word joiner", brailleBlank: "blank Braille pattern",
	0x3000: "ideographic space", 0x3164: "Hangul filler", 0xFEFF: "byte order mark", 0xFFA0: "Hangul filler",
}

func describe(c rune) string {
	name := characterNames[c]
	switch {
	case name != "":
	case unicode.Is(unicode.Cc, c):
		name = "control character"
	case unicode.Is(unicode.Zs, c):
		name = "unusual space"
	case unicode.Is(unicode.Variation_Selector, c):
		name = "variation selector"
	case unicode.Is(unicode.Bidi_Control, c):
		name = "mark of direction"
	default:
		name = "invisible character"
	}
	return fmt.Sprintf("U+%04X (%s)", c, name)
}
