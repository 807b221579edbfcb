package runspec

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// TimeLimitText returns a short text that cli.ReadDuration reads.
func TimeLimitText(d time.Duration) (text string) {
	const day = 24 * time.Hour
	if d >= day && d < 10_000*day {
		text, d = fmt.Sprint(int(d/day), "d"), d%day
	}
	if d == 0 {
		return text
	}
	rest := d.String()
	if d%time.Minute == 0 {
		rest = strings.TrimSuffix(rest, "0s")
	}
	if d%time.Hour == 0 {
		rest = strings.TrimSuffix(rest, "0m")
	}
	return text + rest
}

var memoryForm = regexp.MustCompile(`^(?i)([0-9]+(?:\.[0-9]+)?)([MGT])i?B?$`)

// InMiB returns an amount such as 2G as a number of MiB. As in other batch systems, 1G is 1024M. Other texts stay as they are.
func InMiB(text string) string {
	m := memoryForm.FindStringSubmatch(text)
	if m == nil {
		return text
	}
	n, _ := strconv.ParseFloat(m[1], 64) // too large: infinity, which is refused later
	return cli.Decimal(math.Ceil(math.Ldexp(n, 10*strings.Index("MGT", strings.ToUpper(m[2])))))
}

// TypedRole reads the role of a flag. It refuses quotes, # and =, although roles may have them: in a typed role they are mistakes of a
// script.
func TypedRole(flag, text string) (role.Name, error) {
	n, err := role.Parse(text)
	if at, length := usertext.Pasted(text); err == nil && at >= 0 {
		err = fmt.Errorf("%q: remove the %s: a role in a flag cannot have quotes, # or =", text, text[at:at+length])
	}
	if err != nil {
		return "", fmt.Errorf("--%s: %w", flag, err)
	}
	return n, nil
}

// CutCell returns at most so many bytes of a text, and an ellipsis for the rest.
func CutCell(text string, most int) string {
	if cut := msg.CutText(text, most); cut != text {
		return cut + "…"
	}
	return text
}
