package offertest

import (
	"cmp"
	"strings"
)

// Skip marks an argument of a check as a property, or a group of cases, that the check must not test:
//
//	offertest.CheckDivision(t, divide, offertest.Skip(offertest.ResourceMonotonicity), offertest.Skip("gpus"))
//
// The check logs what it skips, which go test -v shows. Skip returns p unchanged, so a check also skips a [Property] that is passed
// without it. Such a call reads as if it checked that property, so always write Skip.
func Skip(p Property) Property { return p }

// logSkipped names the properties and groups of cases that the user has left out of a check.
func logSkipped(t TB, skipped []Property) {
	t.Helper()
	if len(skipped) == 0 {
		return
	}

	var names []string
	for _, p := range skipped {
		names = append(names, cmp.Or(propertyWords[p].name, string(p)))
	}

	ifImplemented(t, func() {
		t.Helper()
		t.Logf("offertest: skipped, and not checked: %s.", strings.Join(names, ", "))
	})
}
