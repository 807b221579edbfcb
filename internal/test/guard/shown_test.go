package guard_test

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestEveryExampleIsShown holds that the web documentation has all Examples. Package go/doc silently drops one whose name it cannot match.
func TestEveryExampleIsShown(t *testing.T) {
	t.Chdir(projectRoot)
	withExamples := map[string][]string{} // by directory
	for name, text := range testFiles(t) {
		if strings.Contains(text, "\nfunc Example") {
			withExamples[filepath.Dir(name)] = append(withExamples[filepath.Dir(name)], name)
		}
	}
	require.Contains(t, withExamples, "offer")
	for dir, names := range withExamples {
		code, err := filepath.Glob(filepath.Join(dir, "*.go"))
		require.NoError(t, err)
		code = slices.DeleteFunc(code, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
		set := token.NewFileSet()
		var files []*ast.File
		for _, name := range append(code, names...) {
			f, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			files = append(files, f)
		}
		written := doc.Examples(files[len(code):]...)
		p, err := doc.NewFromFiles(set, files, dir)
		require.NoError(t, err)
		shown := shownExamples(p)
		for _, e := range written {
			if !slices.ContainsFunc(shown, func(s *doc.Example) bool { return s.Name == e.Name }) {
				t.Errorf("%s: go/doc drops Example%s. For a method of an interface or a field, write ExampleType_method", dir, e.Name)
			}
		}
	}
}

func shownExamples(p *doc.Package) []*doc.Example {
	all, funcs := p.Examples, p.Funcs
	for _, x := range p.Types {
		all, funcs = append(all, x.Examples...), slices.Concat(funcs, x.Funcs, x.Methods)
	}
	for _, f := range funcs {
		all = append(all, f.Examples...)
	}
	return all
}
