package mutant

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Set has the faults of a folder testdata/mutants. Building takes much longer than finding a fault, so all faults that only change the
// bodies of functions share one build. Parallel subtests may use a Set.
type Set struct {
	Names   []string // of the files, without their extensions
	Without []string // files that the builds leave out

	root, dir string
	texts     map[string]string
	changed   map[string]map[string]string
	merged    map[string]string
	separate  []string // the faults that need a build of their own
	builds    sync.Map // of func() (string, error), by the fault and the arguments
}

// Load reads the faults in testdata/mutants, and requires that all still apply. They name files relative to root.
func Load(t *testing.T, root string) *Set {
	t.Helper()
	paths, err := filepath.Glob("testdata/mutants/*")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	s := &Set{root: root, dir: t.TempDir(), texts: map[string]string{}, changed: map[string]map[string]string{}}
	read := func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(root, name)) }
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		s.Names, s.texts[name] = append(s.Names, name), string(text)
		s.changed[name], err = Apply(string(text), read)
		require.NoError(t, err, path)
	}
	s.merged, s.separate, err = merge(s.changed, read)
	require.NoError(t, err)
	return s
}

// Text returns the file of a fault.
func (s *Set) Text(fault string) string { return s.texts[fault] }

// Command returns a command that runs a program with a fault, or with none if fault is "". build has the arguments of the go command,
// which runs in the test's folder; the last is the package.
func (s *Set) Command(t *testing.T, fault string, build []string, args ...string) *exec.Cmd {
	t.Helper()
	files, key := s.merged, ""
	if slices.Contains(s.separate, fault) {
		files, key = s.changed[fault], fault
	}
	require.True(t, fault == "" || s.changed[fault] != nil, "there is no fault %q", fault)
	files = maps.Clone(files)
	for _, name := range s.Without {
		files[name] = ""
	}
	once, _ := s.builds.LoadOrStore(key+" "+strings.Join(build, " "), sync.OnceValues(func() (string, error) {
		return s.build(files, build)
	}))
	binary, err := once.(func() (string, error))()
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env, cmd.WaitDelay = append(os.Environ(), variable+"="+fault), time.Second
	return cmd
}

// patience limits a program, because a fault may keep it from ending.
const patience = 5 * time.Minute

func (s *Set) build(files map[string]string, args []string) (binary string, err error) {
	dir, err := os.MkdirTemp(s.dir, "")
	if err != nil {
		return "", err
	}
	overlay, err := writeOverlay(dir, s.root, files)
	if err != nil {
		return "", err
	}
	binary = filepath.Join(dir, "program.exe") // Windows needs the extension
	args = slices.Insert(slices.Clone(args), len(args)-1, "-ldflags=-s -w", overlay, "-o", binary)
	if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("building with faults: %w\n%s", err, out)
	}
	return binary, nil
}

// MustFail requires that the tests of a package whose names begin with test find a fault. It returns their output. pkg is relative to
// the test's folder.
func (s *Set) MustFail(t *testing.T, fault, pkg, test string) string {
	t.Helper()
	cmd := s.Command(t, fault, []string{"test", "-c", "-vet=off", pkg}, "-test.failfast", "-test.run=^"+test)
	cmd.Dir = pkg
	out, _ := cmd.CombinedOutput()
	require.Contains(t, string(out), "--- FAIL: "+test, "the fault was not found")
	return string(out)
}
