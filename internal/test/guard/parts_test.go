package guard_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// The master and the agent are cut as their diagrams show. A part uses only parts in lower rows, and only it writes its own fields.
//
// docs/design.md §1
func TestPartsUseOnlyLowerPartsAndOwnTheirFields(t *testing.T) {
	long.Only(t, "needs the types of the standard library")
	t.Chdir(projectRoot)

	for _, dir := range []string{"offer/master", "offer/agent"} {
		t.Run(dir, func(t *testing.T) {
			c := loadCut(t, dir)

			assert.Empty(t, c.missingParts(), "add these to the diagram in docs/design.md")
			assert.Empty(t, c.upwardUses(), "a part may use only parts in lower rows of the diagram in docs/design.md")
			assert.ElementsMatch(t, c.listedCallbacks, c.callbacks(), "list A has the callbacks of the diagram, and list B those of the code")
			assert.Empty(t, c.foreignWrites(), "call a method of the owner instead")
		})
	}
}

// A part is a struct in a diagram.
type part struct {
	*types.Named
	row int // from the top
}

func (p *part) name() string { return p.Obj().Name() }

func (p *part) fields() []*types.Var { return slices.Collect(p.Underlying().(*types.Struct).Fields()) }

// A cut is a package with its parts.
type cut struct {
	*loader
	pkg   *types.Package
	files map[string]*ast.File // by name
	funcs map[*types.Func]*ast.FuncDecl

	parts           map[string]*part // by the name of their type
	owners          map[*types.Var]*part
	listedCallbacks []string // as TYPE.FIELD
}

// loadFuncs returns a cut without parts.
func loadFuncs(t *testing.T, dir string) *cut {
	c := &cut{loader: newLoader(), files: map[string]*ast.File{}, funcs: map[*types.Func]*ast.FuncDecl{}}
	c.info.Uses = map[*ast.Ident]types.Object{}
	c.info.Defs = map[*ast.Ident]types.Object{}

	pkg, files, err := c.check(modulePath+"/"+dir, packageFiles(t, dir)[dir])
	require.NoError(t, err)
	c.pkg = pkg

	for _, file := range files {
		c.files[filepath.Base(c.fset.Position(file.Pos()).Filename)] = file
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && c.info.Defs[f.Name] != nil { // nil: a file for another system has declared it
				c.funcs[c.info.Defs[f.Name].(*types.Func)] = f
			}
		}
	}
	return c
}

func loadCut(t *testing.T, dir string) *cut {
	c := loadFuncs(t, dir)
	c.parts, c.owners = map[string]*part{}, map[*types.Var]*part{}

	for row, line := range diagramOf(t, filepath.Base(dir)) {
		names, upwards, _ := strings.Cut(line, "--")
		callback, _, _ := strings.Cut(upwards, "-->")

		for _, name := range strings.Fields(names) {
			require.Contains(t, c.files, name+".go", "each part has a file of its name")
			p := c.addPart(t, c.files[name+".go"], row)

			for _, field := range p.fields() {
				if field.Name() == strings.TrimSpace(callback) {
					c.listedCallbacks = append(c.listedCallbacks, p.name()+"."+field.Name())
				}
			}
		}
	}
	return c
}

// diagramOf returns the rows of a machine's diagram. The master's comes first, and the agent's second.
func diagramOf(t *testing.T, machine string) []string {
	page, err := os.ReadFile("docs/design.md")
	require.NoError(t, err)

	diagrams := regexp.MustCompile("(?s)```\n(machine\n.*?)\n```").FindAllStringSubmatch(string(page), -1)
	require.Len(t, diagrams, 2, `docs/design.md needs two diagrams whose first row is "machine"`)
	return strings.Split(diagrams[slices.Index([]string{"master", "agent"}, machine)][1], "\n")
}

// addPart adds the struct that a file begins with.
func (c *cut) addPart(t *testing.T, file *ast.File, row int) *part {
	first := file.Decls[0]
	if len(file.Imports) > 0 {
		first = file.Decls[1]
	}

	decl, ok := first.(*ast.GenDecl)
	isDocumentedType := ok && decl.Tok == token.TYPE && decl.Doc != nil
	require.True(t, isDocumentedType, "%s: the file of a part begins with its struct and a comment", c.fset.Position(first.Pos()))

	p := &part{c.info.Defs[decl.Specs[0].(*ast.TypeSpec).Name].Type().(*types.Named), row}
	require.IsType(t, &types.Struct{}, p.Underlying(), "%s is no struct", p.name())

	c.parts[p.name()] = p
	for _, field := range p.fields() {
		c.owners[field] = p
	}
	return p
}

// partOf returns the part that t is or points to, or nil.
func (c *cut) partOf(t types.Type) *part {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	if named, ok := t.(*types.Named); ok && named.Obj().Pkg() == c.pkg {
		return c.parts[named.Obj().Name()]
	}
	return nil
}

// receiverPart returns the part that f is a method of, or nil.
func (c *cut) receiverPart(f *types.Func) *part {
	if receiver := f.Signature().Recv(); receiver != nil {
		return c.partOf(receiver.Type())
	}
	return nil
}

// partsBehind returns the parts that a value of t leads to, also through records and helpers. It does not look into parts or functions.
func (c *cut) partsBehind(t types.Type, seen map[types.Type]bool) (parts []*part) {
	if t == nil || seen[t] {
		return nil
	}
	seen[t] = true

	if p := c.partOf(t); p != nil {
		return []*part{p}
	}

	switch t := t.(type) {
	case *types.Named:
		if t.Obj().Pkg() == c.pkg {
			return c.partsBehind(t.Underlying(), seen)
		}
	case *types.Struct:
		for field := range t.Fields() {
			parts = append(parts, c.partsBehind(field.Type(), seen)...)
		}
	case interface{ Elem() types.Type }: // a pointer, slice, array or map
		return c.partsBehind(t.Elem(), seen)
	}
	return parts
}

// missingParts lists the fields of Machine that use parts, but are not in the diagram. The checker is none: it reads all parts.
func (c *cut) missingParts() (missing []string) {
	for _, field := range c.parts["Machine"].fields() {
		usesParts := len(c.partsBehind(field.Type(), map[types.Type]bool{})) > 0
		if usesParts && c.partOf(field.Type()) == nil && field.Name() != "checks" {
			missing = append(missing, field.Name())
		}
	}
	return missing
}

// upwardUses lists the fields and methods of parts that lead to another part in the same row, or in a higher one.
func (c *cut) upwardUses() (faults []string) {
	check := func(user *part, t types.Type, at token.Pos, seen map[types.Type]bool) {
		for _, used := range c.partsBehind(t, seen) {
			if used != user && used.row <= user.row {
				faults = append(faults, fmt.Sprintf("%s: %s uses %s", c.fset.Position(at), user.name(), used.name()))
			}
		}
	}

	for field, owner := range c.owners {
		check(owner, field.Type(), field.Pos(), map[types.Type]bool{})
	}

	for f, decl := range c.funcs {
		user := c.receiverPart(f)
		if user == nil {
			continue
		}

		seen := map[types.Type]bool{}
		for node := range ast.Preorder(decl) {
			if e, ok := node.(ast.Expr); ok {
				check(user, c.info.TypeOf(e), e.Pos(), seen)
			}
		}
	}
	return faults
}

// callbacks lists the fields of parts that could hide a higher part: functions, and interfaces other than error.
func (c *cut) callbacks() (list []string) {
	for field, owner := range c.owners {
		_, isFunc := field.Type().Underlying().(*types.Signature)
		isError := field.Type() == types.Universe.Lookup("error").Type()
		if isFunc || types.IsInterface(field.Type()) && !isError {
			list = append(list, owner.name()+"."+field.Name())
		}
	}
	return list
}

// foreignWrites lists the places that write a field of a part, and must not.
func (c *cut) foreignWrites() (faults []string) {
	for f, decl := range c.funcs {
		if slices.Contains([]string{"New", "assemble", "initParts"}, f.Name()) {
			continue
		}

		for _, target := range c.targets(decl) {
			field := c.lastFieldOfAPart(target)
			if field != nil && !c.mayWrite(c.receiverPart(f), c.owners[field]) {
				faults = append(faults, fmt.Sprintf("%s: %s writes %s.%s", c.fset.Position(target.Pos()), f.Name(), c.owners[field].name(), field.Name()))
			}
		}
	}
	return faults
}

// mayWrite reports whether a part, which may be nil, may write the fields of another. The two parts without effects are shared.
func (c *cut) mayWrite(writer, owner *part) bool {
	if writer == nil {
		return false
	}

	switch bookkeeper := c.parts["bookkeeper"]; owner.name() {
	case "env":
		return writer.name() == "Machine"
	case "books":
		isBookkeeper := func(field *types.Var) bool { return field.Embedded() && c.partOf(field.Type()) == bookkeeper }
		return writer == bookkeeper || slices.ContainsFunc(writer.fields(), isBookkeeper)
	}
	return writer == owner
}

// targets returns the expressions that a function writes. Taking an address counts, because the pointer could be written.
func (c *cut) targets(decl *ast.FuncDecl) (targets []ast.Expr) {
	for node := range ast.Preorder(decl) {
		switch node := node.(type) {
		case *ast.AssignStmt:
			targets = append(targets, node.Lhs...)
		case *ast.IncDecStmt:
			targets = append(targets, node.X)
		case *ast.UnaryExpr:
			if node.Op == token.AND && !c.isSharedByAddress(node.X) {
				targets = append(targets, node.X)
			}
		case *ast.CallExpr:
			if changed := c.changedBy(node); changed != nil {
				targets = append(targets, changed)
			}
		}
	}
	return targets
}

// isSharedByAddress reports whether e is a part, or belongs to the configuration, which is too large to copy.
func (c *cut) isSharedByAddress(e ast.Expr) bool {
	field := c.lastFieldOfAPart(e)
	return c.partOf(c.info.TypeOf(e)) != nil || field != nil && field.Name() == "cfg"
}

// changedBy returns the map or the receiver that a call changes, or nil. A part that is asked to change itself does not count.
func (c *cut) changedBy(call *ast.CallExpr) ast.Expr {
	switch callee := call.Fun.(type) {
	case *ast.Ident:
		if callee.Name == "delete" || callee.Name == "clear" {
			return call.Args[0]
		}
	case *ast.SelectorExpr:
		method, ok := c.info.Uses[callee.Sel].(*types.Func)
		if ok && c.receiverPart(method) == nil && c.assignsToReceiver(method) {
			return callee.X
		}
	}
	return nil
}

// assignsToReceiver reports whether a method of the package assigns to a field of its receiver, or deletes from one.
func (c *cut) assignsToReceiver(method *types.Func) bool {
	decl := c.funcs[method.Origin()]
	if decl == nil || decl.Recv == nil || len(decl.Recv.List[0].Names) == 0 {
		return false
	}

	prefix := decl.Recv.List[0].Names[0].Name + "."
	for node := range ast.Preorder(decl) {
		var written []ast.Expr
		switch node := node.(type) {
		case *ast.AssignStmt:
			written = node.Lhs
		case *ast.IncDecStmt:
			written = []ast.Expr{node.X}
		case *ast.CallExpr:
			if types.ExprString(node.Fun) == "delete" {
				written = node.Args[:1]
			}
		}

		if slices.ContainsFunc(written, func(e ast.Expr) bool { return strings.HasPrefix(types.ExprString(e), prefix) }) {
			return true
		}
	}
	return false
}

// lastFieldOfAPart returns the last field of a part in a path such as m.detector.removals.queued[id], or nil.
func (c *cut) lastFieldOfAPart(path ast.Expr) *types.Var {
	switch path := path.(type) {
	case *ast.IndexExpr:
		return c.lastFieldOfAPart(path.X)
	case *ast.StarExpr:
		return c.lastFieldOfAPart(path.X)
	case *ast.SelectorExpr:
		if field, ok := c.info.Uses[path.Sel].(*types.Var); ok && c.owners[field] != nil {
			return field
		}
		return c.lastFieldOfAPart(path.X)
	}
	return nil
}
