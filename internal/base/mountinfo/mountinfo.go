// Package mountinfo reads Linux's list of mounts, /proc/self/mountinfo.
package mountinfo

import "strings"

// A Mount is one line of the list.
type Mount struct {
	Root    string // the directory of the file system that is visible at Point
	Point   string
	Type    string
	Options string // of the file system, separated by commas
}

// Parse reads lines of the form "id parent dev root point options … - type source super-options", and skips all others.
func Parse(text string) (mounts []Mount) {
	for line := range strings.SplitSeq(text, "\n") {
		before, after, _ := strings.Cut(line, " - ")
		place, system := strings.Split(before, " "), strings.Split(after, " ")
		if len(place) < 5 || len(system) < 3 {
			continue
		}

		mounts = append(mounts, Mount{Root: Unescape(place[3]), Point: Unescape(place[4]), Type: system[0], Options: system[2]})
	}
	return mounts
}

var escapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Unescape undoes the kernel's escapes in a path, also for /proc/mounts.
func Unescape(path string) string { return escapes.Replace(path) }
