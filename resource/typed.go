package resource

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/role"
)

// This file detects characters that get into a text by mistake when people type or paste it. The errors say what to
// change (docs/resources.md §3).

// trimMark removes a byte order mark, and refuses UTF-16 and UTF-32. Every parser calls it first.
func trimMark(text string) (string, error) {
	s, err := usertext.TrimMark(text)
	if err != nil {
		return "", at(0, why(ErrSyntax, "%v", err))
	}
	return s, nil
}

// checkVisible refuses invisible characters in text[lo:hi], except white space.
func checkVisible(text string, lo, hi int) error {
	if i, name := usertext.Invisible(text[lo:hi], "\t\r\n"); i >= 0 {
		return at(lo+i, invisible(text[lo:hi], name))
	}
	return nil
}

// invisible returns an error that wraps ErrInvisible and ErrName. name is the name of the character.
func invisible(s, name string) error {
	return fmt.Errorf("%s holds %s: %w: %w", excerpt(s), name, ErrName, ErrInvisible)
}

const bullets = "-–—*+•·>$"

// checkTyped refuses quotes, # and = in a typed name, and a dash or bullet before it. They usually come from a command
// line, a script or a list.
func checkTyped(name string) error {
	rest, pasted := strings.TrimLeft(name, "-"), strings.HasPrefix(name, "-")
	if n := marker(name); n > 0 {
		rest, pasted = name[n:], true
	}
	if value := optionValue(name); value != "" {
		rest, pasted = value, true
	}
	found, first := pasted, rest
	for {
		i, n := usertext.Pasted(rest)
		if i < 0 {
			break
		}
		pasted = pasted || !found && i == 0 || rest[i] == '=' && isOptionName(rest[:i])
		rest = rest[i+n:]
		if !found {
			found, first = true, rest
		}
	}
	if rest = strings.TrimSpace(rest); rest == "" {
		rest = strings.TrimSpace(first)
	}
	switch {
	case !found:
		return nil
	case pasted && rest != "":
		return why(ErrName, "remove %s before %s", excerpt(strings.TrimSuffix(name, rest)), excerpt(rest))
	}
	return why(ErrName, "%s: a typed name must not have quotes, # or =, or begin with a dash", excerpt(name))
}

// marker returns the length of the mark at the start of s that comes from a list, a comment or a table: a bullet, "1.",
// "//" or "|".
func marker(s string) int {
	for _, m := range []string{"//", "|"} {
		if strings.HasPrefix(s, m) {
			return len(m)
		}
	}
	_, n := utf8.DecodeRuneInString(s)
	if digits := len(s) - len(strings.TrimLeft(s, "0123456789")); digits > 0 && strings.HasPrefix(s[digits:], ".") {
		n = digits + 1
	} else if !strings.ContainsAny(s[:n], bullets) {
		return 0
	}
	if !strings.HasPrefix(s[n:], " ") {
		return 0
	}
	return n
}

// optionValue returns the text after the last option of a command line, or "": cpus for "proffer local --resources
// cpus".
func optionValue(s string) string {
	i := strings.LastIndex(" "+s, " --")
	if i < 0 {
		return ""
	}
	_, value, _ := strings.Cut(s[i:], " ")
	return strings.TrimSpace(value)
}

// checkTypedKey is like checkTyped, for a name and the role of its reservation.
func checkTypedKey(name string, owner role.Name) error {
	if i, _ := usertext.Pasted(string(owner)); i >= 0 {
		return why(ErrReservation, "role %s: a role that is typed has no quotes, # or =", excerpt(string(owner)))
	}
	return checkTyped(name)
}

// isOptionName reports whether s is the name of an option, as in a pasted option with its value: MESOS_RESOURCES,
// resources, export MESOS_ATTRIBUTES.
func isOptionName(s string) bool {
	s = strings.ToLower(strings.TrimSpace(s))
	return strings.HasSuffix(s, "resources") || strings.HasSuffix(s, "attributes")
}

// separatorHint says which character was used instead of a semicolon, given the text between two colons.
func separatorHint(between string) string {
	if strings.Contains(between, " --") {
		return ": write only the value of one option, not a command line"
	}
	i := strings.LastIndexAny(between, ",|&/ \t\r\n；，、")
	if i < 0 {
		return ""
	}
	c, _ := utf8.DecodeRuneInString(between[i:])
	wrong := fmt.Sprintf("'%c'", c)
	if c <= ' ' {
		wrong = "white space"
	}
	return fmt.Sprintf(": separate items by ';', not by %s", wrong)
}

// valueHint says what to write instead of s, which is not a valid value of name. It returns "" if it has no advice.
func valueHint(name, s string) string {
	unit := strings.TrimLeft(s, "+-.0123456789")
	digits := s[:len(s)-len(unit)]
	number := digits != ""
	unit = strings.TrimSpace(unit)
	first, _ := utf8.DecodeRuneInString(unit)
	switch {
	case usertext.Quote(s) >= 0:
		return "; remove the quotes"
	case strings.Contains(s, " --"):
		return "; write only the value of one option, not a command line"
	case strings.Contains(s, "#"), strings.Contains(s, " //"):
		return "; remove the comment"
	case strings.EqualFold(name, "file"):
		return "; write a file as file:///absolute/path"
	case strings.ContainsFunc(s, func(c rune) bool { return c > unicode.MaxASCII && unicode.IsNumber(c) }):
		return "; write numbers with the digits 0 to 9"
	case name == "ports" && strings.IndexByte(s, '-') <= 0:
		return "; ranges are written [31000-32000], a single port [8080-8080]"
	case number && unicode.IsLetter(first) && (NearPredefined(name) == "cpus" || isSize(NearPredefined(name))):
		return nameHint(NearPredefined(name), s)
	case number && isSize(name) && unicode.IsLetter(first):
		return sizeHint(name, digits, unit)
	case number && name == "cpus" && unicode.IsLetter(first):
		return "; write the number without a unit, or thousandths such as 500m"
	case number && (unicode.IsLetter(first) || first == '%'):
		return "; write the number without a unit"
	case number && unit == ",":
		return "; separate items by ';', not by ','"
	case number && (first == ',' || first == '_' || '0' <= first && first <= '9'): // 1,024 and 1 024
		return "; a number has a decimal point and no other separator, such as 1024.5"
	case number && unit == "" && strings.LastIndexByte(s, '-') > 0:
		return fmt.Sprintf("; ranges are written [%s]", s)
	}
	return ""
}

// nameHint is valueHint for an amount with a unit, if the user has probably meant a predefined name that has units.
func nameHint(meant, s string) string {
	if _, err := parseWithUnit(meant, s); err == nil && len(s) <= 20 {
		return fmt.Sprintf("; the resource is called %s: write %[1]s:%s", meant, s)
	}
	return "; the resource is called " + meant + valueHint(meant, s)
}
