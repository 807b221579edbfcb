package guard_test

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// pureStandard are the standard packages that a pure package may import: they compute, and do nothing else. Of time,
// math/rand/v2, iter and context only some names may be used: see selector.
var pureStandard = []string{
	"bytes", "cmp", "container/heap", "context", "crypto/sha256", "encoding", "encoding/base64", "encoding/binary", "encoding/hex", "encoding/json", "errors", "fmt",
	"hash", "hash/fnv", "io", "iter", "maps", "math", "math/big", "math/bits", "math/rand/v2", "net/netip", "path", "reflect", "regexp",
	"regexp/syntax", "slices", "sort", "strconv", "strings", "time", "unicode", "unicode/utf16", "unicode/utf8",
}

// bannedImports are packages that somebody might reach for, each with the reason why no pure package may.
var bannedImports = map[string]string{
	"sync":          "a machine is called by one caller at a time; hosts lock",
	"sync/atomic":   "as sync",
	"net":           "hosts own sockets",
	"os":            "hosts own files and the environment",
	"log":           "effects are data, not lines",
	"log/slog":      "as log",
	"unsafe":        "nothing here needs it",
	"math/rand":     "random order is hashed from a seed",
	"os/exec":       "hosts own processes",
	"net/http":      "hosts own sockets",
	"runtime":       "a machine does not look at what it runs on",
	"crypto/rand":   "hosts draw entropy",
	"path/filepath": "paths of the agent's host are text joined with path, alike on every platform",
}

// timeAllowed are the names of package time that a pure package may use: durations, never clocks.
var timeAllowed = []string{"Duration", "Nanosecond", "Microsecond", "Millisecond", "Second", "Minute", "Hour"}

// TestPurePackages checks the statements of pure packages against the bans.
func TestPurePackages(t *testing.T) {
	long.Only(t, "needs the types of all pure packages")
	t.Chdir(projectRoot)
	l, packages := newLoader(), packageFiles(t, ".")
	for _, dir := range slices.Sorted(maps.Keys(packages)) {
		if isPure(dir) {
			for _, v := range violations(t, l, dir, packages[dir]) {
				t.Error(v)
			}
		}
	}
}

// TestBansBite runs the bans over one fixture per ban; each must be found, and for its own reason.
func TestBansBite(t *testing.T) {
	long.Only(t, "loads the types of many standard packages")
	t.Chdir(projectRoot)
	entries, err := os.ReadDir("internal/test/guard/testdata/deps")
	require.NoError(t, err)
	require.NotEmpty(t, entries)
	seen := map[string]bool{}
	for _, e := range entries {
		file := filepath.Join("internal/test/guard/testdata/deps", e.Name())
		src, err := os.ReadFile(file)
		require.NoError(t, err)
		first, _, _ := strings.Cut(string(src), "\n")
		want, ok := strings.CutPrefix(first, "// want: ")
		require.True(t, ok, "%s: its first line must be // want: <part of the message>", file)
		seen[want] = true
		got := violations(t, newLoader(), "internal/test/guard/testdata/deps", []string{file})
		require.Len(t, got, 1, "%s: just one violation each", file)
		require.Contains(t, got[0], want, file)
	}
	for imp := range bannedImports {
		require.True(t, seen["imports "+imp+":"], "no fixture for the banned import %s", imp)
	}
	for _, stmt := range []string{"go statement", "select statement", "channel type", "ranges over a map", "time.Now", "rand.IntN", "iter.Pull", "context.WithTimeout", "imports hash/maphash:", "imports syscall:"} {
		require.True(t, seen[stmt], "no fixture for %q", stmt)
	}
}

// violations says what in the files of one pure package breaks a ban.
func violations(t *testing.T, l *loader, dir string, files []string) []string {
	t.Helper()
	_, parsed, err := l.check(modulePath+"/"+dir, files)
	require.NoError(t, err)
	c := &checker{fset: l.fset, types: l.info.Types}
	for _, f := range parsed {
		c.names = map[string]string{}
		c.anyOrder = map[int]bool{}
		for _, group := range f.Comments {
			if strings.HasPrefix(group.Text(), "any order: ") {
				c.anyOrder[l.fset.Position(group.Pos()).Line] = true
			}
		}
		c.imports(f)
		ast.Inspect(f, c.visit)
	}
	return c.found
}

type checker struct {
	fset  *token.FileSet
	types map[ast.Expr]types.TypeAndValue
	names map[string]string // of the file at hand: local name of an import → its path
	found []string

	anyOrder map[int]bool // of the file at hand: the lines whose comment says why the order of a map does not matter
}

func (c *checker) report(at token.Pos, format string, args ...any) {
	c.found = append(c.found, fmt.Sprintf("%s: %s", c.fset.Position(at), fmt.Sprintf(format, args...)))
}

func (c *checker) imports(f *ast.File) {
	for _, imp := range f.Imports {
		p, _ := strconv.Unquote(imp.Path.Value)
		name := path.Base(p)
		if v := strings.TrimPrefix(name, "v"); v != name && strings.Trim(v, "0123456789") == "" {
			name = path.Base(path.Dir(p))
		}
		if imp.Name != nil {
			name = imp.Name.Name
		}
		c.names[name] = p
		standard := !strings.Contains(strings.Split(p, "/")[0], ".")
		if standard && !slices.Contains(pureStandard, p) {
			why, named := bannedImports[p]
			if !named {
				why = "it is not among the standard packages that compute and do nothing else; add it there if it is one"
			}
			c.report(imp.Pos(), "a pure package imports %s: %s", p, why)
			continue
		}
		if name == "." {
			c.report(imp.Pos(), "a pure package imports %s into its own names; the bans could not see its uses", p)
		}
	}
}

func (c *checker) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt:
		c.report(n.Pos(), "a pure package has a go statement; hosts own goroutines")
	case *ast.SelectStmt:
		c.report(n.Pos(), "a pure package has a select statement; hosts wait")
	case *ast.ChanType:
		c.report(n.Pos(), "a pure package has a channel type; effects are data")
	case *ast.SelectorExpr:
		c.selector(n)
	case *ast.RangeStmt:
		if c.isMap(n.X) && !c.anyOrder[c.fset.Position(n.Pos()).Line] {
			c.report(n.Pos(), "a pure package ranges over a map; its order is random: range over slices.Sorted(maps.Keys(m)), "+
				"or end the line with // any order: REASON")
		}
	}
	return true
}

// selector checks the uses of packages of which only some names are banned.
func (c *checker) selector(n *ast.SelectorExpr) {
	x, ok := n.X.(*ast.Ident)
	if !ok {
		return
	}
	switch c.names[x.Name] {
	case "time":
		if !slices.Contains(timeAllowed, n.Sel.Name) {
			c.report(n.Pos(), "a pure package uses time.%s; time arrives as an argument", n.Sel.Name)
		}
	case "iter":
		if strings.HasPrefix(n.Sel.Name, "Pull") {
			c.report(n.Pos(), "a pure package uses iter.%s, which is a goroutine", n.Sel.Name)
		}
	case "context":
		if n.Sel.Name != "Context" {
			c.report(n.Pos(), "a pure package uses context.%s; it may only pass one on", n.Sel.Name)
		}
	case "math/rand/v2":
		if !strings.HasPrefix(n.Sel.Name, "New") && n.Sel.Name != "Rand" && n.Sel.Name != "PCG" && n.Sel.Name != "Source" {
			c.report(n.Pos(), "a pure package uses the global source by rand.%s", n.Sel.Name)
		}
	}
}

// isMap reports whether ranging over e yields a map's entries in its random order: a value of a map type, or an iterator
// of package maps that nothing sorts.
func (c *checker) isMap(e ast.Expr) bool {
	if call, ok := e.(*ast.CallExpr); ok {
		if s, ok := call.Fun.(*ast.SelectorExpr); ok {
			if x, ok := s.X.(*ast.Ident); ok && c.names[x.Name] == "maps" {
				return true
			}
		}
	}
	t := c.types[e].Type
	if t == nil {
		return false
	}
	_, ok := t.Underlying().(*types.Map)
	return ok
}

// loader type-checks packages of this module from source, as far as map types need it: what comes from other modules is
// left unknown, and errors about it are ignored.
type loader struct {
	fset     *token.FileSet
	done     map[string]*types.Package
	info     *types.Info
	standard types.Importer
}

// standardTypes imports standard packages, each once.
var standardTypes = importer.Default()

func newLoader() *loader {
	return &loader{fset: token.NewFileSet(), done: map[string]*types.Package{},
		info: &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}, standard: standardTypes}
}

// Import implements types.Importer.
func (l *loader) Import(p string) (*types.Package, error) {
	if pkg, ok := l.done[p]; ok {
		return pkg, nil
	}
	dir, inside := strings.CutPrefix(p, modulePath+"/")
	if !inside {
		pkg, err := l.standard.Import(p)
		if err != nil { // a module: its types are not needed
			pkg = types.NewPackage(p, path.Base(p))
			pkg.MarkComplete()
		}
		l.done[p] = pkg
		return pkg, nil
	}
	files, err := filepath.Glob(filepath.Join(filepath.FromSlash(dir), "*.go"))
	if err != nil {
		return nil, err
	}
	files = slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") })
	pkg, _, err := l.check(p, files)
	l.done[p] = pkg
	return pkg, err
}

// check parses and type-checks files as one package.
func (l *loader) check(p string, names []string) (*types.Package, []*ast.File, error) {
	var files []*ast.File
	for _, name := range names {
		f, err := parser.ParseFile(l.fset, name, nil, parser.SkipObjectResolution|parser.ParseComments)
		if err != nil {
			return nil, nil, err
		}
		files = append(files, f)
	}
	conf := types.Config{Importer: l, FakeImportC: true, Error: func(error) {}}
	pkg, _ := conf.Check(p, l.fset, files, l.info) // errors come from what is left unknown
	return pkg, files, nil
}
