package mutant

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// variable names the fault that a merged program has.
const variable = "PLANTED_FAULT"

// source is a Go file, cut into the bodies of its functions and the rest.
type source struct {
	text, pkg string
	funcs     []function
	rest      string // the declarations without the bodies
}

type function struct {
	results  string
	from, to int // of the body, with its braces
}

func parse(text string) (source, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, parser.SkipObjectResolution)
	if err != nil {
		return source{}, err
	}
	offset := func(p token.Pos) int { return positions.Position(p).Offset }
	s := source{text: text, pkg: file.Name.Name}
	for _, d := range file.Decls {
		end := d.End()
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
			end = f.Body.Pos()
			results := strings.TrimSpace(text[offset(f.Type.Params.End()):offset(end)])
			s.funcs = append(s.funcs, function{results, offset(end), offset(f.Body.End())})
		}
		s.rest += text[offset(d.Pos()):offset(end)] + "\n"
	}
	return s, nil
}

func (s source) body(i int) string { return s.text[s.funcs[i].from:s.funcs[i].to] }

// merge puts many faults into one program, which reads the name of its fault from the environment. A changed function begins with its
// wrong versions, each behind a condition. merge returns the changed and the new files, and the faults that it has left out because
// they change more than the bodies of functions.
func merge(faults map[string]map[string]string, read func(string) ([]byte, error)) (files map[string]string, leftOut []string, err error) {
	originals, preludes := map[string]source{}, map[string]map[int]string{}
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		wrong, fits := map[string]source{}, true
		for file, text := range faults[name] {
			original, err := read(file)
			if err != nil {
				return nil, nil, err
			}
			var before, after error
			originals[file], before = parse(string(original))
			wrong[file], after = parse(text)
			if before != nil || after != nil {
				return nil, nil, fmt.Errorf("fault %s, file %s: %w", name, file, cmp.Or(before, after))
			}
			fits = fits && wrong[file].rest == originals[file].rest
		}
		if !fits {
			leftOut = append(leftOut, name)
			continue
		}
		for file, w := range wrong {
			if preludes[file] == nil {
				preludes[file] = map[int]string{}
			}
			for i, f := range w.funcs {
				call := fmt.Sprintf("func() %s %s()", f.results, w.body(i))
				switch {
				case w.body(i) == originals[file].body(i):
				case f.results == "":
					preludes[file][i] += fmt.Sprintf("\nif plantedFault == %q {\n%s\nreturn\n}\n", name, call)
				default:
					preludes[file][i] += fmt.Sprintf("\nif plantedFault == %q {\nreturn %s\n}\n", name, call)
				}
			}
		}
	}
	files = map[string]string{}
	for file, prelude := range preludes {
		s := originals[file]
		for i, f := range slices.Backward(s.funcs) {
			s.text = s.text[:f.from+1] + prelude[i] + s.text[f.from+1:]
		}
		files[file] = s.text
		files[filepath.Join(filepath.Dir(file), "planted_fault.go")] =
			fmt.Sprintf("package %s\n\nimport \"os\"\n\nvar plantedFault = os.Getenv(%q)\n", s.pkg, variable)
	}
	return files, leftOut, nil
}
