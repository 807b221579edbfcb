package resource

import "strings"

var predefined = [...]string{"cpus", "gpus", "mem", "disk", "ports"}

// otherWords maps common other words for predefined resources to their names.
var otherWords = map[string]string{
	"core": "cpus", "cores": "cpus", "vcpu": "cpus", "vcpus": "cpus", "ncpus": "cpus", "processor": "cpus", "processors": "cpus",
	"memory": "mem", "ram": "mem", "memories": "mem",
}

// NearPredefined detects a misspelled resource name, and returns the predefined name that was probably meant: "cpus" for "cpu", "CPUs" or
// "cores". It returns "" if name is predefined itself, or is not similar to a predefined name.
func NearPredefined(name string) string {
	lower := strings.ToLower(name)
	if i := strings.IndexAny(lower, "[{<"); i > 0 { // cpus[web] instead of cpus(web)
		lower = strings.TrimSpace(lower[:i])
	}
	for _, p := range predefined {
		if name == p {
			return ""
		}
	}
	for _, p := range predefined {
		if lower == p || slipped(lower, p) || slipped(p, lower) {
			return p
		}
	}
	return otherWords[lower]
}

// slipped reports whether s is want with one extra letter or two swapped neighbours. A replaced letter does not count,
// because it makes another word: tpus are not cpus.
func slipped(s, want string) bool {
	i := 0
	for i < len(s) && i < len(want) && s[i] == want[i] {
		i++
	}
	switch len(s) - len(want) {
	case 0:
		return i+1 < len(s) && s[i] == want[i+1] && s[i+1] == want[i] && s[i+2:] == want[i+2:]
	case 1:
		return s[i+1:] == want[i:]
	}
	return false
}
