package guard_test

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// queueOwners has, for each owner of state in offer/queue, the types whose fields only its methods may write.
var queueOwners = map[string][]string{
	"keeper":  {"keeper", "claim", "plan", "standing", "setbacks", "agentClaim", "teamClaims"},
	"stopper": {"stopper", "runStop", "teamStops", "links", "round"},
	"lobby":   {"lobby", "keyLine"},
}

// TestOnlyOwnersWriteTheStateOfTheQueue holds what offer/queue/doc.go says about owners. It sees assignments, ++ and --.
func TestOnlyOwnersWriteTheStateOfTheQueue(t *testing.T) {
	long.Only(t, "needs the types of the standard library")
	t.Chdir(projectRoot)
	l := newLoader()
	l.info.Uses = map[*ast.Ident]types.Object{}
	pkg, files, err := l.check(modulePath+"/offer/queue", packageFiles(t, "offer/queue")["offer/queue"])
	require.NoError(t, err)

	ownerOf := map[types.Object]string{}
	for owner, names := range queueOwners {
		for _, name := range names {
			for field := range pkg.Scope().Lookup(name).Type().Underlying().(*types.Struct).Fields() {
				ownerOf[field] = owner
			}
		}
	}
	writes := 0
	for _, file := range files {
		for _, decl := range file.Decls {
			for _, field := range writtenFields(decl) {
				if owner := ownerOf[l.info.Uses[field]]; owner != "" {
					writes++
					require.Equal(t, owner, receiverOf(decl), "%s: only its owner may write %s", l.fset.Position(field.Pos()), field.Name)
				}
			}
		}
	}
	require.Greater(t, writes, 100)
}

func writtenFields(decl ast.Decl) (fields []*ast.Ident) {
	var add func(ast.Expr)
	add = func(e ast.Expr) {
		switch e := e.(type) {
		case *ast.IndexExpr:
			add(e.X)
		case *ast.SelectorExpr:
			fields = append(fields, e.Sel)
		}
	}
	for n := range ast.Preorder(decl) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, e := range n.Lhs {
				add(e)
			}
		case *ast.IncDecStmt:
			add(n.X)
		}
	}
	return fields
}

func receiverOf(decl ast.Decl) string {
	if f, ok := decl.(*ast.FuncDecl); ok && f.Recv != nil {
		return strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")
	}
	return ""
}
