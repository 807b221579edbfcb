// Package winpath knows Windows's rules for paths. It looks only at the text and never at the system, so that a tape from Windows
// replays everywhere.
package winpath

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	drive = regexp.MustCompile(`^[A-Za-z]:[/\\]`)

	// Windows refuses these characters, and drops a final dot or space.
	forbidden = regexp.MustCompile(`[<>:"|?*]|[. ]$`)

	device = regexp.MustCompile(`(?i)^(con|conin\$|conout\$|prn|aux|nul|(com|lpt)[0-9¹²³]) *(\.|$)`)
)

// IsAbs reports whether a path begins with a drive or a backslash.
func IsAbs(path string) bool { return strings.HasPrefix(path, `\`) || drive.MatchString(path) }

// Escape percent-encodes what Windows does not allow in a file name: "email:send" becomes "email%3Asend". An allowed name stays as it
// is, so Escape is idempotent.
func Escape(name string) string {
	name = forbidden.ReplaceAllStringFunc(name, encode)
	if device.MatchString(name) {
		return encode(name[:1]) + name[1:]
	}
	return name
}

func encode(char string) string { return fmt.Sprintf("%%%02X", char[0]) }

// CutFileURL returns the path of file:///path, and whether value has that form. The path of file:///C:/dir is C:/dir.
func CutFileURL(value string) (path string, found bool) {
	path, found = strings.CutPrefix(value, "file://")
	if rest := strings.TrimPrefix(path, "/"); found && drive.MatchString(rest) {
		return rest, true
	}
	return path, found
}
