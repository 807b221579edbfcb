package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strings"
)

// sources are the functions whose random numbers follow RAPID_SEED.
var sources = []string{
	"long.CheckCovering", "long.Rand", "long.Seed", "long.Seeds",
	"offertest.CheckConfig", "offertest.CheckPolicy", "offertest.CheckPolicyOn",
	"queuetest.Check",
	"rapid.Check", "rapid.MakeCheck",
}

// randomTests returns the sorted names of the tests in these files that use a source, directly or through helpers. It compares only
// names, so it may return a test too many.
func randomTests(files []string) ([]string, error) {
	users := map[string][]string{} // for each name, the functions that mention it
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		addUsers(users, file)
	}

	isRandom := map[string]bool{}
	var mark func(name string)
	mark = func(name string) {
		for _, user := range users[name] {
			if !isRandom[user] {
				isRandom[user] = true
				mark(user)
			}
		}
	}
	for _, source := range sources {
		mark(source)
	}

	isHelper := func(name string) bool { return !strings.HasPrefix(name, "Test") || name == "TestMain" }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(isRandom)), isHelper), nil
}

// addUsers notes what each function of a file calls: as NAME, and also as PACKAGE.NAME.
func addUsers(users map[string][]string, file *ast.File) {
	for _, declaration := range file.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok {
			continue
		}

		for node := range ast.Preorder(function) {
			if call, ok := node.(*ast.CallExpr); ok {
				for _, name := range namesOf(call.Fun) {
					users[name] = append(users[name], function.Name.Name)
				}
			}
		}
	}
}

func namesOf(callee ast.Expr) []string {
	switch callee := callee.(type) {
	case *ast.Ident:
		return []string{callee.Name}
	case *ast.IndexExpr: // with a type argument
		return namesOf(callee.X)
	case *ast.SelectorExpr:
		if owner, ok := callee.X.(*ast.Ident); ok {
			return []string{callee.Sel.Name, owner.Name + "." + callee.Sel.Name}
		}
		return []string{callee.Sel.Name}
	}
	return nil
}
