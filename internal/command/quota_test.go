//go:build unix

package command

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

func TestQuotaThatWouldLoseALimitIsRefused(t *testing.T) {
	l := newLab(t, 1)
	before := l.do("roles")

	l.fails("ann", "quota web --limit cpus:2 --limit mem:64", cli.ExitUsage, "--limit 'cpus:2;mem:1024'")
	l.fails("ann", "quota web --guarantee cpus:2 --guarantee mem:64", cli.ExitUsage, "--guarantee 'cpus:2;mem:1024'")
	for _, force := range []string{"", " --force"} {
		l.fails("ann", "quota web --limit cpu:2"+force, cli.ExitFail, `write "cpus"`)
		l.fails("ann", "quota web --guarantee memory:64"+force, cli.ExitFail, `write "mem"`)
	}
	require.Equal(t, before, l.do("roles"))

	l.do("quota web --force --guarantee memory:1;mem:1")
	l.do("quota web --force --limit cpus:2") // the stored guarantee is not checked
}
