package guard_test

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// docs/design.md §1: a package that only names one of our types compiles little of our generic code. The size of the compiler's output
// stands for its time, because it does not depend on the load. The bounds leave half as much again as Go 1.26 needs, or more, for
// other versions and processors.
//
// When a package names an imported type, Go's compiler reads every type that it can reach through fields and method signatures, including
// private ones. It then compiles the methods of each generic type on the way again, at every edit of that package. One btree.BTreeG field
// deep inside the allocator would thus slow down the build of every program that names proffer.Cluster, and of most of our tests.
//
// An interface hides its implementation from this walk, and functions that the importer does not call are not read. So:
//   - Hold a large generic container through a small interface, such as sortedSet in batch. sync.Map is such a container, too.
//   - A package that only hands a value back takes any instead of a type parameter, as recent, semaphore and giveway do. Each of their
//     users keeps the type assertion in one adapter, such as asJob.
//   - Give a public settings type, such as offer.Shape, no private method whose signature leads to a state machine. Use a function.
func TestImportersCompileLittle(t *testing.T) {
	long.Only(t, "runs the compiler")
	t.Chdir(projectRoot)

	for _, importer := range []struct {
		folder, typeName string
		maxKB            int64
	}{
		{".", "Cluster", 4200},
		{"offer", "Allocator", 1100},
		{"offer/framework", "Scheduler", 300},
		{"offer/queue", "Queue", 2200},
		{"offer/queue/pool", "Pool", 2400},
	} {
		t.Run(importer.typeName, func(t *testing.T) {
			importPath := path.Join("github.com/proffer-go/proffer", importer.folder)
			kb := objectSizeOfImporter(t, importPath, importer.typeName) / 1000

			t.Logf("%d kB", kb)
			require.LessOrEqual(t, kb, importer.maxKB, "a field or a method signature leads to a generic type; hide it behind an interface")
		})
	}
}

// objectSizeOfImporter compiles a package that only names a type, and returns the bytes of its archive.
func objectSizeOfImporter(t *testing.T, importPath, typeName string) int64 {
	source := filepath.Join(t.TempDir(), "user.go")
	code := fmt.Sprintf("package user\n\nimport ours %q\n\ntype Service struct{ X *ours.%s }\n", importPath, typeName)
	require.NoError(t, os.WriteFile(source, []byte(code), 0o600))

	list := exec.Command("go", "list", "-export", "-f", "{{.Export}}", source)
	list.Stderr = t.Output()
	archive, err := list.Output()
	require.NoError(t, err)

	info, err := os.Stat(strings.TrimSpace(string(archive)))
	require.NoError(t, err)
	return info.Size()
}
