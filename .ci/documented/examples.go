package main

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// tryExamples runs the Examples of a folder, without its other tests. They are named like "offer.ExampleNew".
func (c *check) tryExamples(folder string) {
	dir := filepath.Join(c.release, folder)
	tests := readTests(dir)
	examples := tests.examples()
	if len(examples) == 0 {
		return
	}

	build := func(names ...string) (string, error) {
		return c.buildTest(c.moduleOf(folder), map[string]string{"example_test.go": tests.source(names...)})
	}
	together, _ := build(examples...)

	for _, example := range examples {
		binary, err := together, error(nil)
		if together == "" {
			binary, err = build(example)
		}
		if err == nil {
			_, err = run(dir, binary, "-test.run", "^"+example+"$")
		}
		c.judge(tests.pkg+"."+example, err)
	}
}

func (c *check) moduleOf(folder string) string {
	for ; folder != "."; folder = path.Dir(folder) {
		if _, err := os.Stat(filepath.Join(c.release, folder, "go.mod")); err == nil {
			break
		}
	}
	return folder
}

// externalTests has the top-level declarations of the external tests of a package, by name. Methods belong to their type.
type externalTests struct {
	pkg          string
	declarations map[string][]*declaration
}

type declaration struct {
	text    string
	uses    map[string]bool   // names that may be other declarations
	imports map[string]string // the paths that it uses, by name
}

func readTests(dir string) externalTests {
	pkg, _ := build.ImportDir(dir, 0) // a folder without Go has no files
	tests := externalTests{pkg: pkg.Name, declarations: map[string][]*declaration{}}

	for _, name := range pkg.XTestGoFiles {
		text := must(os.ReadFile(filepath.Join(dir, name)))
		file := must(parser.ParseFile(token.NewFileSet(), name, text, 0))

		for _, node := range file.Decls {
			d := &declaration{text: string(text[node.Pos()-file.FileStart : node.End()-file.FileStart])}
			d.findUses(node, importsOf(file))
			for _, declared := range namesOf(node) {
				tests.declarations[declared] = append(tests.declarations[declared], d)
			}
		}
	}
	return tests
}

// examples leaves out those that need an internal package, because no user can have copied them.
func (t externalTests) examples() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(t.declarations)) {
		if strings.HasPrefix(name, "Example") && !strings.Contains(t.source(name), "/internal/") {
			names = append(names, name)
		}
	}
	return names
}

// source returns a test file with these declarations, and all that they use.
func (t externalTests) source(names ...string) string {
	var body, head strings.Builder
	added := map[*declaration]bool{}
	imports := map[string]string{}

	for todo := slices.Clone(names); len(todo) > 0; todo = todo[1:] {
		for _, d := range t.declarations[todo[0]] {
			if added[d] {
				continue
			}

			added[d] = true
			body.WriteString(d.text + "\n\n")
			maps.Copy(imports, d.imports)
			todo = append(todo, slices.Sorted(maps.Keys(d.uses))...)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(imports)) {
		fmt.Fprintf(&head, "import %s %q\n", name, imports[name])
	}
	return "package documented_test\n\n" + head.String() + "\n" + body.String()
}

var majorVersion = regexp.MustCompile(`/v\d+$`)

func importsOf(file *ast.File) map[string]string {
	imports := map[string]string{}
	for _, spec := range file.Imports {
		importPath := must(strconv.Unquote(spec.Path.Value))
		name := path.Base(majorVersion.ReplaceAllString(importPath, ""))
		if spec.Name != nil {
			name = spec.Name.Name
		}
		imports[name] = importPath
	}
	return imports
}

// findUses relies on the parser's scopes. Types are not available, because the code may no longer compile.
func (d *declaration) findUses(node ast.Decl, imports map[string]string) {
	d.uses, d.imports = map[string]bool{}, map[string]string{}
	members := map[ast.Node]bool{} // names of fields and methods

	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			members[n.Sel] = true
			if x, ok := n.X.(*ast.Ident); ok && x.Obj == nil && imports[x.Name] != "" {
				d.imports[x.Name] = imports[x.Name]
			}
		case *ast.KeyValueExpr:
			members[n.Key] = true
		case *ast.FuncDecl:
			members[n.Name] = true
		case *ast.Ident:
			isLocal := n.Obj != nil && n.Obj.Pos() > node.Pos() && n.Obj.Pos() < node.End()
			if !members[n] && !isLocal {
				d.uses[n.Name] = true
			}
		}
		return true
	})
}

// namesOf returns the names that a declaration declares, or for a method the name of its type.
func namesOf(node ast.Decl) (names []string) {
	switch n := node.(type) {
	case *ast.FuncDecl:
		if n.Recv == nil {
			return []string{n.Name.Name}
		}
		for part := range ast.Preorder(n.Recv.List[0].Type) {
			if name, ok := part.(*ast.Ident); ok {
				return []string{name.Name}
			}
		}
	case *ast.GenDecl:
		for _, spec := range n.Specs {
			names = append(names, namesOfSpec(spec)...)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "_" })
}

func namesOfSpec(spec ast.Spec) (names []string) {
	switch s := spec.(type) {
	case *ast.TypeSpec:
		return []string{s.Name.Name}
	case *ast.ValueSpec:
		for _, name := range s.Names {
			names = append(names, name.Name)
		}
	}
	return names
}
