// Package steps_test times each step of a master, because one slow input stops the whole cluster.
//
// BenchmarkSteps plays the scenes of scenes_test.go on the cluster of features_test.go. A new feature belongs into that cluster, and a new
// input or timer into a scene. It also plays the cluster of gpus_test.go, which has no special feature, but many sizes of machines and jobs.
package steps_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A row has the steps of one scene with one type of input. Timers have the input Tick.
type row struct {
	steps        int
	sum, longest time.Duration
}

type rowName struct{ scene, input string }

type table struct {
	names  []rowName // in the order of their first steps
	byName map[rowName]row
}

func (t *table) add(name rowName, took time.Duration) {
	if t.byName == nil {
		t.byName = map[rowName]row{}
	}

	r, exists := t.byName[name]
	if !exists {
		t.names = append(t.names, name)
	}
	t.byName[name] = row{r.steps + 1, r.sum + took, max(r.longest, took)}
}

func TestEachInputHasARow(t *testing.T) {
	s := newSite(t, 20, func() time.Duration { return 0 })
	for _, sc := range scenes {
		s.play(sc)
		require.NoError(t, s.master.Check(), "after the scene %q", sc.name)
	}

	accepted := slices.Concat(
		casesOf(t, "../../machine.go", "handle"),
		casesOf(t, "../../messages.go", "dispatch"),
		casesOf(t, "../../operator_calls.go", "operatorCall"),
	)

	for _, input := range accepted {
		isWrapper := input == "Envelope" || input == "Operate"
		hasRow := slices.ContainsFunc(s.rows.names, func(name rowName) bool { return strings.Fields(name.input)[0] == input })
		assert.True(t, isWrapper || hasRow, "no scene sends a msg.%s; add it to one in scenes_test.go", input)
	}
}

// casesOf returns the types of package msg that the switch statements of a function handle.
func casesOf(t *testing.T, path, function string) (types []string) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)

	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			return node.Name.Name == function
		case *ast.CaseClause:
			for _, handled := range node.List {
				if qualified, ok := handled.(*ast.SelectorExpr); ok {
					types = append(types, qualified.Sel.Name)
				}
			}
		}
		return true
	})

	require.NotEmpty(t, types, "%s has no function %s with cases", path, function)
	return types
}
