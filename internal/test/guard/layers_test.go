package guard_test

import (
	"fmt"
	"go/ast"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// This file holds packages against the layers on their maps, in doc.go. Naming a function counts as a call. Calls through interfaces are
// not followed.

var layeredPackages = []string{"offer", "offer/internal/keep", "offer/queue", "offer/queue/batch", "transport/host", "transport/mesosv1"}

const mostExceptions = 10 // of one package

var (
	layerHeading = regexp.MustCompile(`^// Layer \d+, (\w+)`)
	exceptionRow = regexp.MustCompile(`^//\t(\S+) +--> (\S+) +\S`) // the caller, the callee and a reason
)

// call has the names of two functions.
type call struct{ caller, callee string }

// layerMap is what a doc.go says of the layers.
type layerMap struct {
	names      []string       // the lowest first
	ofFile     map[string]int // index in names
	exceptions []call
}

func parseLayerMap(doc string) layerMap {
	m := layerMap{ofFile: map[string]int{}}
	for line := range strings.Lines(doc) {
		if heading := layerHeading.FindStringSubmatch(line); heading != nil {
			m.names = append(m.names, heading[1])
		} else if row := exceptionRow.FindStringSubmatch(line); row != nil {
			m.exceptions = append(m.exceptions, call{row[1], row[2]})
		} else if len(m.names) > 0 && mapRow.MatchString(line) {
			for _, file := range goFile.FindAllString(line, -1) {
				m.ofFile[file] = len(m.names) - 1
			}
		}
	}
	return m
}

// callGraph has the functions of a package, and their calls.
type callGraph struct {
	fileOf map[string]string
	calls  map[call]bool
}

func loadCallGraph(t *testing.T, dir string) callGraph {
	c := loadFuncs(t, dir)
	fileOf := func(f *ast.FuncDecl) string { return filepath.Base(c.fset.Position(f.Pos()).Filename) }
	nameOf := func(f *ast.FuncDecl) string {
		if f.Recv == nil && f.Name.Name == "init" { // each file may have one
			return fileOf(f) + ":init"
		}
		return strings.TrimPrefix(receiverOf(f)+"."+f.Name.Name, ".")
	}

	graph := callGraph{fileOf: map[string]string{}, calls: map[call]bool{}}
	for _, caller := range c.funcs {
		graph.fileOf[nameOf(caller)] = fileOf(caller)

		for node := range ast.Preorder(caller) {
			id, _ := node.(*ast.Ident)
			if used, isFunc := c.info.Uses[id].(*types.Func); isFunc && c.funcs[used.Origin()] != nil {
				graph.calls[call{nameOf(caller), nameOf(c.funcs[used.Origin()])}] = true
			}
		}
	}
	return graph
}

// violations returns a sentence for each upward call that is no exception, and for each exception that is no upward call.
func (m layerMap) violations(graph callGraph) (found []string) {
	layerOf := func(function string) int { return m.ofFile[graph.fileOf[function]] }
	goesUp := func(c call) bool { return graph.calls[c] && layerOf(c.callee) > layerOf(c.caller) }
	describe := func(function string) string {
		file, exists := graph.fileOf[function]
		if !exists {
			return function + " (removed)"
		}
		return fmt.Sprintf("%s (%s, layer %d, %s)", function, file, layerOf(function)+1, m.names[layerOf(function)])
	}

	for c := range graph.calls {
		if goesUp(c) && !slices.Contains(m.exceptions, c) {
			found = append(found, fmt.Sprintf("%s calls up to %s: move the callee down, or the caller up", describe(c.caller), describe(c.callee)))
		}
	}
	for _, c := range m.exceptions {
		if !goesUp(c) {
			found = append(found, fmt.Sprintf("%s no longer calls up to %s: remove this exception from doc.go", describe(c.caller), describe(c.callee)))
		}
	}

	slices.Sort(found)
	return found
}

func TestLayeredPackagesCallDownwards(t *testing.T) {
	long.Only(t, "needs the types of the standard library")
	t.Chdir(projectRoot)

	for _, dir := range layeredPackages {
		t.Run(dir, func(t *testing.T) { requireLayers(t, dir) })
	}
}

func requireLayers(t *testing.T, dir string) {
	doc, err := os.ReadFile(dir + "/doc.go")
	require.NoError(t, err)

	layers := parseLayerMap(string(doc))
	require.Greater(t, len(layers.names), 1, "doc.go has no layers")
	require.LessOrEqual(t, len(layers.exceptions), mostExceptions)

	graph := loadCallGraph(t, dir)
	for _, file := range graph.fileOf {
		require.Contains(t, layers.ofFile, file, "add this file to a layer in %s/doc.go", dir)
	}
	for _, violation := range layers.violations(graph) {
		t.Error(violation)
	}
}

func TestLayerViolationsNameFunctionsAndLayers(t *testing.T) {
	layers := parseLayerMap(`// Layer 1, records: values.
//
//	low.go  records
//
// Layer 2, commands: methods.
//
//	high.go commands
//
//	listed --> Poll  it has a reason
//	cured  --> Poll  it had one
`)
	graph := callGraph{
		fileOf: map[string]string{"listed": "low.go", "cured": "low.go", "unlisted": "low.go", "Poll": "high.go"},
		calls:  map[call]bool{{"listed", "Poll"}: true, {"unlisted", "Poll"}: true, {"Poll", "cured"}: true, {"cured", "listed"}: true},
	}

	require.Equal(t, []string{
		"cured (low.go, layer 1, records) no longer calls up to Poll (high.go, layer 2, commands): remove this exception from doc.go",
		"unlisted (low.go, layer 1, records) calls up to Poll (high.go, layer 2, commands): move the callee down, or the caller up",
	}, layers.violations(graph))
}
