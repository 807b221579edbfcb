package detect

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/resource"
)

// Warning reports a setting in [Options] that is valid, but probably a mistake:
//
//   - a misspelled resource name, such as cpu:1, which leaves the agent with all its detected cpus;
//   - attributes with a comma between them, which are read as one;
//   - an attribute such as cuda:12.10, which is read as the number 12.1.
type Warning struct {
	Stated, Meant string             // what was written, and its probable meaning: "cpu" and "cpus", or "rack:a,zone:b" and "rack:a;zone:b"
	Detected      resource.Resources // what the agent now has of the resource named Meant

	readAs string // what an attribute has become
}

// String returns the warning in one line.
func (w Warning) String() string {
	if w.readAs != "" {
		return fmt.Sprintf("%.200q is %s, write %.200q", w.Stated, w.readAs, w.Meant)
	}
	used := "and no such resource is detected"
	if !w.Detected.IsEmpty() {
		used = "and the detected " + w.Detected.String() + " is used"
	}
	return fmt.Sprintf("%q is a resource of its own, %s; did you mean %q?", w.Stated, used, w.Meant)
}

// resourceWarnings looks for stated names that are similar to a predefined name that was not stated.
func (d *detection) resourceWarnings() (all []Warning) {
	for _, name := range slices.Sorted(maps.Keys(d.stated)) {
		if meant := resource.NearPredefined(name); meant != "" && !d.stated[meant] {
			all = append(all, Warning{Stated: name, Meant: meant, Detected: d.result.Resources.Named(meant)})
		}
	}
	return all
}

var commaBeforeName = regexp.MustCompile(`,\s*(\pL[\pL\pN_./-]*\s*:)`)

func attributeWarnings(stated resource.Attributes) (all []Warning) {
	for a := range stated.All() {
		name, value := a.Name+":", a.Raw()
		switch {
		case commaBeforeName.MatchString(a.Text):
			all = append(all, Warning{Stated: name + value, Meant: name + commaBeforeName.ReplaceAllString(value, ";$1"),
				readAs: "a single attribute; for several"})
		case a.Kind == resource.KindScalar && losesDecimals(value, a.Scalar):
			all = append(all, Warning{Stated: name + value, Meant: name + "v" + value,
				readAs: fmt.Sprintf("read as the number %v; if it is a version", a.Scalar)})
		}
	}
	return all
}

// losesDecimals reports whether n would be another version than its text. 12.10 is not 12.1, but 12.0 is 12.
func losesDecimals(text string, n resource.Scalar) bool {
	_, written, _ := strings.Cut(text, ".")
	_, kept, _ := strings.Cut(n.String(), ".")
	return written != kept && strings.Trim(written, "0") != ""
}
