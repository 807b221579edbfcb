package sandbox_test

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/task/sandbox"
)

// caselessDisk has names in lower case, and finds them in any case.
type caselessDisk struct{ files fstest.MapFS }

func (d caselessDisk) Open(name string) (fs.File, error) { return d.files.Open(strings.ToLower(name)) }

func TestIsAlias(t *testing.T) {
	caseless := caselessDisk{fstest.MapFS{"db/data": {}}}
	exact := fstest.MapFS{"db/data": {}, "db/Data": {}, "DB/data": {}}

	for name := range exact {
		require.False(t, sandbox.IsAlias(exact, name), name)
		require.Equal(t, name != "db/data", sandbox.IsAlias(caseless, name), name)
	}
}
