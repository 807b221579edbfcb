package runspec

import (
	"os"
	"path"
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
		"/usr/bin/mysql -phush/hush":  "mysql",
		"/usr/bin/env KEY=hush/hush":  "env",
		"./fetch https://host/hush":   "fetch",
		"/opt/Tools - old/prog":       "prog",
		"https://host/tool?sign=hush": "tool",
		"https://host/tool?hush/hush": "tool",
		"https://ann:hush@host/tool":  "https",
		" hush":                       "command",
	} {
		require.Equal(t, want, defaultName(program, false), program)
	}

	require.Equal(t, "my job.sh", defaultName("my job.sh", true))
}

// Scripts find a run by its default name, as in proffer kill prog.
func TestDefaultNameOfAFileIsItsWholeName(t *testing.T) {
	t.Chdir(t.TempDir())

	for _, program := range []string{"my dir/prog", "./my prog", "rate=0.1/train", "./a -b/prog"} {
		require.NoError(t, os.MkdirAll(path.Dir(program), 0o700))
		require.NoError(t, os.WriteFile(program, nil, 0o700))

		require.Equal(t, path.Base(program), defaultName(program, false))
	}
}
