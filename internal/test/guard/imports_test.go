package guard_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const modulePath = "github.com/proffer-go/proffer"

func TestImportsFollowTheRules(t *testing.T) {
	t.Chdir(projectRoot)
	for _, violation := range readImports(t).violations() {
		t.Errorf("%s; see internal/test/guard/deps_test.go", violation)
	}
}

func TestEachRuleForImportsFindsAViolation(t *testing.T) {
	t.Chdir(projectRoot)
	project := readImports(t)
	for _, planted := range []struct{ from, to, want string }{
		{"newcomer", "role", "no layer and no group"},
		{"internal/newcomer", "role", "no layer and no group"},
		{"drf", "offer/internal/past", "not in a lower layer"},
		{"offer/master", "offer/agent", "not in a lower layer"},
		{"transport/httplink", "internal/protocol/ticket", "transport/mesosv1, which is not in a lower layer"},
		{"offer/master", "internal/base/dirs", "not pure"},
		{"internal/base/scratch", "resource", "knows nothing of clusters"},
		{"transport/daemon", "internal/command/cli", "only for"},
		{"transport/console", "internal/jobs/accounting", "only for"},
		{"internal/protocol/wiring", "internal/task/nvidia", "only for"},
		{"offer/master", "internal/task/builtin", "only for"},
		{"internal/test/pace", "internal/protocol/wiring", "only for"},
		{"offer/queue", "internal/protocol/taskmeta", "only for"},
		{"transport/daemon", "internal/test/pace", "only for"},
		{"transport/daemon", "pgregory.net/rapid", "only for"},
		{"transport/daemon", "example.com/module", "no listed module"},
		{"transport/daemon", "offer/offertest", "only for tests"},
		{"transport/host", "internal/protocol/httpclient", ". pulls in"},
		{"internal/task/output", "offer/msg", "reaper pulls in"},
		{"role/quota/quotatest", "role/quota", "quotatest pulls in"},
	} {
		graph := maps.Clone(project)
		graph[planted.from] = append([]string{planted.to}, graph[planted.from]...)
		assert.Contains(t, strings.Join(graph.violations(), "\n"), planted.want, "%s imports %s", planted.from, planted.to)
	}
}

// The README says what importing package offer pulls in. The layers and the bans for pure packages cover all but modules.
func TestOfferPullsInOnlyTheCore(t *testing.T) {
	t.Chdir(projectRoot)
	want := []string{"github.com/google/btree", "golang.org/x/text/encoding/unicode", "golang.org/x/text/transform"}
	require.Equal(t, want, slices.DeleteFunc(readImports(t).dependencies("offer"), isOwn))
}

// importGraph has the imports of each package on any system, without the standard library. Our own packages are named by their folders.
type importGraph map[string][]string

// readImports parses the files itself, so that Go's test cache notices their changes.
func readImports(t *testing.T) importGraph {
	graph := importGraph{}
	for dir, files := range packageFiles(t, ".") {
		imported := map[string]bool{}
		for _, name := range files {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
			require.NoError(t, err)

			for _, spec := range file.Imports {
				if full, _ := strconv.Unquote(spec.Path.Value); strings.Contains(full, ".") {
					imported[path.Clean(strings.Replace(full, modulePath, ".", 1))] = true
				}
			}
		}
		graph[dir] = slices.Sorted(maps.Keys(imported))
	}
	return graph
}

// dependencies returns the direct and indirect imports of a package.
func (g importGraph) dependencies(from string) []string {
	found := []string{from}
	for i := 0; i < len(found); i++ {
		for _, to := range g[found[i]] {
			if !slices.Contains(found, to) {
				found = append(found, to)
			}
		}
	}
	return found[1:]
}

func (g importGraph) violations() (found []string) {
	for _, from := range slices.Sorted(maps.Keys(g)) {
		if entryOf(layers, from) == "" && entryOf(importers, from) == "" && !isBase(from) {
			found = append(found, from+" is in no layer and no group")
		}

		for _, to := range g[from] {
			if why := whyNotImport(from, to); why != "" {
				found = append(found, fmt.Sprintf("%s imports %s, %s", from, to, why))
			}
		}

		for _, to := range g.dependencies(from) {
			if why := whyNotDependOn(from, to); why != "" {
				found = append(found, fmt.Sprintf("%s pulls in %s, %s", from, to, why))
			}
		}
	}
	return found
}

func whyNotImport(from, to string) string {
	allowed, isRestricted := importers[entryOf(importers, to)]
	switch {
	case isRestricted && !isAmong(from, allowed):
		return "which is only for " + allowed
	case !isOwn(to) && !isRestricted:
		return "which is in no listed module"
	case !isOwn(to):
		return ""
	case isBase(from) && !isBase(to):
		return "but base knows nothing of clusters"
	case isPure(from) && !isPure(to):
		return "which is not pure"
	case strings.HasSuffix(to, "test") && !isAmong(from, "harnesses"):
		return "which is only for tests"
	}
	return ""
}

func whyNotDependOn(from, to string) string {
	own, other := entryOf(layers, from), entryOf(layers, to)
	inTwoEntries := own != "" && other != "" && own != other
	if inTwoEntries && layers[other] <= layers[own] {
		return "which is not in a lower layer"
	}

	list, hasList := pullsIn[from]
	if !hasList || !isOwn(to) || isBase(to) {
		return ""
	}

	allowed := strings.Fields(list)
	if slices.Contains(allowed, to) || isPure(to) && slices.Contains(allowed, "pure") {
		return ""
	}
	return "which is not on its list"
}

// layers has the line of each entry of hostLayers and pureLayers. The top is 1.
var layers = func() map[string]int {
	lines := map[string]int{}
	for i, line := range slices.Concat(hostLayers, pureLayers) {
		for entry := range strings.FieldsSeq(line) {
			lines[entry] = i + 1
		}
	}
	return lines
}()

// entryOf returns the longest key that is the package or one of its parent folders, or "".
func entryOf[V any](entries map[string]V, pkg string) string {
	for {
		if _, found := entries[pkg]; found || pkg == "" {
			return pkg
		}
		pkg = pkg[:max(strings.LastIndex(pkg, "/"), 0)]
	}
}

func isAmong(pkg, list string) bool {
	return slices.ContainsFunc(strings.Fields(list), func(entry string) bool {
		switch entry {
		case "hosts":
			return entryOf(layers, pkg) != "" && !isPure(pkg)
		case "harnesses":
			return strings.Contains(pkg+"/", "test/")
		}
		return strings.HasPrefix(pkg+"/", entry+"/")
	})
}

func isOwn(pkg string) bool  { return pkg == "." || !strings.Contains(pkg, ".") }
func isBase(pkg string) bool { return strings.HasPrefix(pkg, "internal/base/") }

func isPure(pkg string) bool {
	return layers[entryOf(layers, pkg)] > len(hostLayers) || isAmong(strings.TrimPrefix(pkg, "internal/"), pureInInternal)
}

// TestTestPackagesAreUsedFromOutside holds that a test is external where it imports a …test package that imports the tested
// package: that would import itself.
func TestTestPackagesAreUsedFromOutside(t *testing.T) {
	t.Chdir(projectRoot)
	graph, seen := readImports(t), 0
	err := filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, imp := range f.Imports {
			p, _ := strconv.Unquote(imp.Path.Value)
			if strings.HasPrefix(p, modulePath+"/") && strings.HasSuffix(p, "test") {
				seen++
				tested, helper := filepath.ToSlash(filepath.Dir(name)), strings.TrimPrefix(p, modulePath+"/")
				if !strings.HasSuffix(f.Name.Name, "_test") && slices.Contains(graph[helper], tested) {
					t.Errorf("%s imports %s from inside package %s; make it package %s_test", name, p, f.Name.Name, f.Name.Name)
				}
			}
		}
		return nil
	})
	require.NoError(t, err)
	require.NotZero(t, seen)
}

// packageFiles lists the non-test Go files of each package below root, testdata, vendored and nested modules left out.
func packageFiles(t *testing.T, root string) map[string][]string {
	t.Helper()
	files := map[string][]string{}
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		base := d.Name()
		if d.IsDir() {
			if name != root && (base == "testdata" || base == "vendor" || strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_")) {
				return filepath.SkipDir
			}
			if _, err := os.Stat(filepath.Join(name, "go.mod")); err == nil && name != root {
				return filepath.SkipDir
			}
			return nil
		}
		if strings.HasSuffix(base, ".go") && !strings.HasSuffix(base, "_test.go") {
			dir := filepath.ToSlash(filepath.Dir(name))
			files[dir] = append(files[dir], name)
		}
		return nil
	})
	require.NoError(t, err)
	return files
}
