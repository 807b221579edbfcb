package runspec

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDefaultNameHasNoSecretOfAMistypedCommand(t *testing.T) {
	for program, want := range map[string]string{
		"python3":                     "python3",
		"./bin/build:all":             "build:all",
		"/my dir/prog":                "prog",
		"TOKEN=hush/hush":             "TOKEN",
		"mysql -phush/hush db":        "mysql",
		"/usr/bin/mysql -phush":       "mysql",
		"https://host/tool?sign=hush": "tool",
		"https://ann:hush@host/tool":  "https",
		" hush":                       "command",
	} {
		require.Equal(t, want, defaultName(program, false), program)
	}

	require.Equal(t, "my job.sh", defaultName("my job.sh", true))
}
