//go:build unix

package command

import (
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

const permissive = `{"permissive":true}`

// Each refusal names flags, and these cure it. A dry run opens no port.
func TestAdviceOnPasswordsWorks(t *testing.T) {
	ann := fileWithText(t, "ann a\n")
	team := fileWithText(t, "ann a\nbob b\n")
	cert := newAuthority(t).server(t, "192.0.2.1")
	public := []string{"--listen", "192.0.2.1:5050"}

	type cures map[string][]string // by their words in the error
	encrypt := cures{"--tls-cert FILE and --tls-key FILE": {"--tls-cert", cert, "--tls-key", cert}, "--plain-http": {"--plain-http"}}
	rule := cures{"--acls FILE": {"--acls", fileWithText(t, `{"permissive":false}`)}, "--acls '" + permissive + "'": {"--acls", permissive}}

	for name, c := range map[string]struct {
		flags []string
		cures cures
	}{
		"no passwords":            {public, cures{"--credentials FILE with --tls-cert FILE": {"--credentials", ann, "--tls-cert", cert}, "--insecure": {"--insecure"}}},
		"only --plain-http":       {append(public, "--plain-http", "--credentials="), cures{"--insecure": {"--insecure"}}},
		"plain text":              {append(public, "--credentials", ann), encrypt},
		"plain text, --insecure":  {append(public, "--credentials", ann, "--insecure"), encrypt},
		"no rules":                {[]string{"--credentials", team}, rule},
		"no rules, --insecure":    {[]string{"--credentials", team, "--insecure"}, rule},
		"an empty list of admins": {[]string{"--credentials", team, "--admins="}, rule},
	} {
		t.Run(name, func(t *testing.T) {
			for _, daemon := range []string{"local", "master --registry unused", "agent --master 127.0.0.1:1 --work-dir unused"} {
				words := strings.Fields(daemon)
				command := commandNamed(words[0])

				refused := dryRun(command, slices.Concat(words[1:], c.flags)...)
				require.Equal(t, cli.ExitUsage, refused.status, daemon)

				for advice, cure := range c.cures {
					require.Contains(t, refused.told, advice)
					cured := dryRun(command, slices.Concat(words[1:], c.flags, cure)...)
					require.Equal(t, cli.ExitOK, cured.status, "%s %s: %s", daemon, advice, cured.told)
				}
			}
		})
	}
}

func TestHangupAddsNoUserWithoutRules(t *testing.T) {
	dir, write := fileIn(t)
	s, lines := startProffer(t, "master", "--registry", dir+"/registry", "--listen", "127.0.0.1:0", "--credentials", write("credentials", "ann a\n"))
	require.True(t, lines.Scan())
	url := strings.Fields(lines.Text())[1]

	write("credentials", "ann a\nbob b\n")
	require.NoError(t, s.Process.Signal(syscall.SIGHUP))
	require.Eventually(t, func() bool { return strings.Contains(s.errs.String(), "access lists again") }, time.Minute, time.Millisecond)
	require.Contains(t, s.errs.String(), "start it with --acls")

	status, _ := postJSON(t, url+"/api/v1", `{"type":"GET_FLAGS"}`, func(r *http.Request) { r.SetBasicAuth("bob", "b") })
	require.Equal(t, http.StatusUnauthorized, status)
	s.finish(t)
}

// HOST:PORT means HTTP, so a master with HTTPS would refuse the request only after the network had seen it. A dry run sends nothing.
func TestForgottenSchemeShowsNoPassword(t *testing.T) {
	ann := fileWithText(t, "ann a\n")
	for _, line := range []string{"ps --credentials", "agent --work-dir unused --credentials", "agent --work-dir unused --master-credentials"} {
		words := strings.Fields(line)
		try := func(masters string) dryResult {
			return dryRun(commandNamed(words[0]), slices.Concat(words[1:], []string{ann, "--master", masters})...)
		}

		refused := try("localhost:5050, 192.0.2.1:5050")
		require.Equal(t, cli.ExitUsage, refused.status, line)

		for _, cure := range []string{"https://192.0.2.1:5050", "http://192.0.2.1:5050"} {
			require.Contains(t, refused.told, cure)
			require.Equal(t, cli.ExitOK, try(cure).status, line)
		}
		require.Equal(t, cli.ExitOK, try("localhost:5050,127.0.0.1:5051,[::1]:5052").status, line)
	}

	require.Equal(t, cli.ExitOK, dryRun(commandNamed("ps"), "--master", "192.0.2.1:5050").status, "it has no password")
}
