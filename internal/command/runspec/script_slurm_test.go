package runspec

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAdviceForSeveralComponents(t *testing.T) {
	advice := func(script string) string { return strings.Join(otherSystems(script, true, false), "\n") }
	require.Contains(t, advice("#SBATCH -c 16\n#SBATCH hetjob\n#SBATCH -c 1\n"), "no translation for hetjob")
	require.Contains(t, advice("#SBATCH --exclusive\n#SBATCH packjob\n#SBATCH -c 1\n"), "no translation for packjob")
	require.NotContains(t, advice("#SBATCH -J hetjob\n"), "component")
}
