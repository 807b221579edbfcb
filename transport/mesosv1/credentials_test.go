package mesosv1_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Whatever comments a file has, and however its lines end, its logins are just those that are not commented out.
func TestCommentsAreNoLogins(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pick := func(of ...string) string { return rapid.SampledFrom(of).Draw(t, "text") }
		asJSON := rapid.Bool().Draw(t, "JSON")
		want := []mesosv1.Credential{{Principal: "first", Secret: "#1"}}
		lines := []string{"first #1"}
		if asJSON {
			lines = []string{`{"credentials": [{"principal": "first", "secret": "#1"}`}
		}
		for i := range rapid.IntRange(0, 5).Draw(t, "users") {
			c := mesosv1.Credential{Principal: fmt.Sprint("user", i), Secret: pick("s", "a#b", "//s", ";")}
			line := c.Principal + pick(" ", "\t") + c.Secret + pick("", " # of team red")
			if asJSON {
				line = fmt.Sprintf(`, {"principal": %q, "secret": %q}`, c.Principal, c.Secret)
			}
			mark := pick("", "", "#", "# ", "##", "//", "// ", ";")
			if lines = append(lines, pick("", " ", "\t")+mark+line); mark == "" {
				want = append(want, c)
			}
		}
		if asJSON {
			lines = append(lines, "]}")
		}
		lines = slices.Insert(lines, rapid.IntRange(0, len(lines)).Draw(t, "at"), pick("# users", "#principal secret", "\u00a0# users", "#", "", "; all the users"))
		got, err := mesosv1.ParseCredentials([]byte(pick("", "\ufeff") + strings.Join(lines, pick("\n", "\r\n", "\r"))))
		require.NoError(t, err)
		require.Equal(t, want, got)
	})
	for _, text := range []string{"# users", "#bob s3cret", "bob #", "bob # s3cret"} {
		_, err := mesosv1.ParseCredentials([]byte(text))
		require.Error(t, err, text)
		require.NotContains(t, err.Error(), "s3cret")
	}
}

// The file of Mesos's --credential has one credential.
func TestOneCredential(t *testing.T) {
	got, err := mesosv1.ParseCredentials([]byte(`{"principal": "ann", "secret": "a"}`))
	require.NoError(t, err)
	require.Equal(t, []mesosv1.Credential{{Principal: "ann", Secret: "a"}}, got)
}
