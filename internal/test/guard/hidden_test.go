package guard_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// hidesStatement reports whether an if begins with a statement that sets nothing which its condition names.
// Readers take such a statement for a part of the question, and miss the work that it does.
func hidesStatement(s *ast.IfStmt) bool {
	var set []string
	switch init := s.Init.(type) {
	case nil:
		return false
	case *ast.IncDecStmt:
		set = append(set, types.ExprString(init.X))
	case *ast.AssignStmt:
		for _, left := range init.Lhs {
			set = append(set, types.ExprString(left))
		}
	}
	named := false
	ast.Inspect(s.Cond, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok && slices.Contains(set, types.ExprString(e)) {
			named = true
		}
		return !named
	})
	return !named
}

func hiddenStatements(t *testing.T, name string, source any) (places []string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	require.NoError(t, err)
	ast.Inspect(file, func(n ast.Node) bool {
		if s, ok := n.(*ast.IfStmt); ok && hidesStatement(s) {
			places = append(places, files.Position(s.Pos()).String())
		}
		return true
	})
	return places
}

func TestNoStatementHidesInAnIf(t *testing.T) {
	var places []string
	require.NoError(t, filepath.WalkDir(projectRoot, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "testdata" || entry.Name() == ".git"):
			return fs.SkipDir
		case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
			places = append(places, hiddenStatements(t, name, nil)...)
		}
		return nil
	}))
	if len(places) > 0 {
		t.Errorf("give the statement before the condition a line of its own:\n%s", strings.Join(places, "\n"))
	}
}

func TestHiddenStatementsAreFound(t *testing.T) {
	for head, hidden := range map[string]bool{
		"x.Add(live); x.killed":   true,
		"delete(m, k); found":     true,
		"x.a = 1; x.b > 0":        true,
		"n := f(); ok":            true,
		"ok":                      false,
		"err := f(); err != nil":  false,
		"x.n++; x.n > 3":          false,
		"x.a = f(); x.a.IsZero()": false,
	} {
		found := hiddenStatements(t, "p.go", "package p\nfunc f() { if "+head+" {} }")
		require.Equal(t, hidden, len(found) == 1, head)
	}
}
