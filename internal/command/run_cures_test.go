//go:build unix

package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// toldByRun returns the status of proffer run, and its standard error.
func toldByRun(args ...string) (int, string) {
	var out, told strings.Builder
	status := run(append([]string{"run"}, args...), nil, &out, &told)
	return status, told.String()
}

func TestRunSaysThatARoleIsOnATemporaryCluster(t *testing.T) {
	status, told := toldByRun("--role", "web", "true")
	require.Zero(t, status, told)
	require.Equal(t, 1, strings.Count(told, "temporary cluster"), told)

	_, told = toldByRun("true")
	require.NotContains(t, told, "temporary")

	t.Run("with a master", func(t *testing.T) {
		long.OrRace(t)
		status, told := toldByRun("--master", startLocal(t).master, "--role", "web", "true")
		require.Zero(t, status, told)
		require.NotContains(t, told, "temporary")
	})
}

func TestRunSaysHowToStartAShellLine(t *testing.T) {
	for _, line := range []string{"echo a/b", "/bin/sh -c : " + strings.Repeat("x", 256)} {
		_, told := toldByRun(line)
		require.Contains(t, told, `sh -c "LINE"`)

		status, told := toldByRun("--", "sh", "-c", line)
		require.Zero(t, status, told)
	}
}
