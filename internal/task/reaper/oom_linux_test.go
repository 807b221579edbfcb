package reaper

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// scoresUnder returns the scores of a command and of its parent process, while this program has a score.
func scoresUnder(t *testing.T, score string) string {
	former, err := os.ReadFile(ownOOMScore)
	require.NoError(t, err)
	if err := os.WriteFile(ownOOMScore, []byte(score), 0); err != nil {
		t.Skip("needs the right to lower the OOM score: ", err)
	}
	defer os.WriteFile(ownOOMScore, former, 0)

	EndIdle() // they have the former score
	defer EndIdle()

	dir := t.TempDir()
	input, writer, err := os.Pipe()
	require.NoError(t, err)
	defer input.Close()

	// The end of the input tells the command that its start is over.
	line := "cat; cat /proc/$$/oom_score_adj /proc/$PPID/oom_score_adj >scores"
	p, err := StartWithInput(Command{Program: "sh", Args: []string{"sh", "-c", line}, Dir: dir}, input, nil, nil, nil)
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	require.Zero(t, p.Wait())

	scores, err := os.ReadFile(filepath.Join(dir, "scores"))
	require.NoError(t, err)
	return string(scores)
}

func TestCommandOfAProtectedProgramHasTheNormalOOMScore(t *testing.T) {
	require.Equal(t, "0\n-1000\n", scoresUnder(t, "-1000"))
}

func TestCommandIsNotBetterProtectedThanItsProgram(t *testing.T) {
	require.Equal(t, "1000\n1000\n", scoresUnder(t, "1000"))
}

// A file stands for the kernel, because lowering a real score needs CAP_SYS_RESOURCE.
func TestProtectionIsDroppedWhileACommandStarts(t *testing.T) {
	defer func(real string) { ownOOMScore = real }(ownOOMScore)
	ownOOMScore = filepath.Join(t.TempDir(), "oom_score_adj")
	require.NoError(t, os.WriteFile(ownOOMScore, []byte("-1000\n"), 0o600))

	restore := dropOOMProtection()
	during, _ := os.ReadFile(ownOOMScore)
	restore()
	after, _ := os.ReadFile(ownOOMScore)

	require.Equal(t, "0\n", string(during))
	require.Equal(t, "-1000\n", string(after))
}
