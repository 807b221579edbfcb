package guard_test

import (
	"go/ast"
	"go/doc"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	filesURL = "https://" + modulePath + "/blob/main/"
	docsURL  = "https://pkg.go.dev/"
	// pkg.go.dev unfolds an Example only when it loads the page. With this query, a link within the page loads it again.
	reload = "?tab=doc"
)

// publicDocs has the documentation that pkg.go.dev shows, by import path.
type publicDocs map[string]*doc.Package

// docsRead saves each later test the parsing of all files.
var docsRead publicDocs

func readPublicDocs(t *testing.T) publicDocs {
	t.Helper()
	t.Chdir(projectRoot)
	if docsRead != nil {
		return docsRead
	}
	all := publicDocs{}
	require.NoError(t, filepath.WalkDir(".", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if dir != "." && (d.Name() == "internal" || d.Name() == "testdata" || d.Name()[0] == '.') {
			return fs.SkipDir
		}
		names, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || !slices.ContainsFunc(names, func(name string) bool { return !strings.HasSuffix(name, "_test.go") }) {
			return err
		}
		set := token.NewFileSet()
		var files []*ast.File
		for _, name := range names {
			text, err := os.ReadFile(name)
			if err != nil {
				return err
			}
			if strings.HasSuffix(name, "_test.go") && !strings.Contains(string(text), "\nfunc Example") {
				continue
			}
			file, err := parser.ParseFile(set, name, text, parser.ParseComments)
			if err != nil {
				return err
			}
			files = append(files, file)
		}
		importPath := path.Join(modulePath, filepath.ToSlash(dir))
		all[importPath], err = doc.NewFromFiles(set, files, importPath)
		return err
	}))
	require.Greater(t, len(all), 30)
	docsRead = all
	return all
}

// comments returns the doc comments of a package, by the name that they describe.
func comments(p *doc.Package) map[string]string {
	texts := map[string]string{"the package comment": p.Doc}
	add := func(prefix string, funcs []*doc.Func, values []*doc.Value) {
		for _, f := range funcs {
			texts[prefix+f.Name] = f.Doc
		}
		for _, v := range values {
			texts[v.Names[0]] = v.Doc
		}
	}
	add("", p.Funcs, slices.Concat(p.Consts, p.Vars))
	for _, t := range p.Types {
		texts[t.Name] = t.Doc
		add("", t.Funcs, slices.Concat(t.Consts, t.Vars))
		add(t.Name+".", t.Methods, nil)
	}
	return texts
}

// prose returns the text and the links of blocks, without the code.
func prose(blocks []comment.Block) (texts []comment.Text) {
	for _, b := range blocks {
		switch b := b.(type) {
		case *comment.Paragraph:
			texts = append(texts, b.Text...)
		case *comment.List:
			for _, item := range b.Items {
				texts = append(texts, prose(item.Content)...)
			}
		}
	}
	return texts
}

// examples returns the Examples of a package by their anchors on pkg.go.dev.
func examples(p *doc.Package) map[string]*doc.Example {
	all := map[string]*doc.Example{}
	add := func(name string, list []*doc.Example) {
		for _, e := range list {
			anchor := "example-" + name
			if e.Suffix != "" {
				anchor += "-" + strings.ToUpper(e.Suffix[:1]) + e.Suffix[1:]
			}
			all[anchor] = e
		}
	}
	add("package", p.Examples)
	for _, f := range p.Funcs {
		add(f.Name, f.Examples)
	}
	for _, t := range p.Types {
		add(t.Name, t.Examples)
		for _, f := range t.Funcs {
			add(f.Name, f.Examples)
		}
		for _, f := range t.Methods {
			add(t.Name+"."+f.Name, f.Examples)
		}
	}
	return all
}

// checkSymbol returns what is wrong with a link to a package of this project, or to a name in it.
func (all publicDocs) checkSymbol(importPath, recv, name string) string {
	if !strings.HasPrefix(importPath, modulePath) {
		return ""
	}
	switch p := all[importPath]; {
	case p == nil:
		return "there is no such public package"
	case name != "" && !p.Parser().LookupSym(recv, name):
		return "the package has no such name"
	}
	return ""
}

var sectionNumber = regexp.MustCompile(`§(\d+)$`)

// checkURL returns what is wrong with a link to a file of this project, or to its documentation.
func (all publicDocs) checkURL(text, url string) string {
	place, anchor, _ := strings.Cut(url, "#")
	if file, ok := strings.CutPrefix(place, filesURL); ok {
		content, err := os.ReadFile(file)
		section := sectionNumber.FindStringSubmatch(text)
		switch {
		case err != nil:
			return err.Error()
		case anchor != "" && !slices.Contains(anchors(string(content)), "#"+anchor):
			return "the page has no such heading"
		case strings.HasPrefix(text, "docs/") && !strings.HasPrefix(text, file), section != nil && !strings.HasPrefix(anchor, section[1]+"-"):
			return "its text names another place"
		}
		return ""
	}
	importPath, ok := strings.CutPrefix(strings.TrimSuffix(place, reload), docsURL)
	if !ok {
		return ""
	}
	if p := all[importPath]; p != nil && strings.HasPrefix(anchor, "example-") {
		if e := examples(p)[anchor]; e == nil || e.Play == nil {
			return "there is no such Example, or it uses names of other files, so that readers cannot run it"
		}
		return ""
	}
	if recv, name, ok := strings.Cut(anchor, "."); ok {
		return all.checkSymbol(importPath, recv, name)
	}
	return all.checkSymbol(importPath, "", anchor)
}

// unresolved matches a name in brackets that has not become a link, and not an index such as On[0] or a range such as [1-5].
var unresolved = regexp.MustCompile(`(?:^|[\s(])(\[\*?[A-Za-z][^\[\]]*\])(?:$|[\s.,;:)'])`)

// TestDocLinks holds that each link in the documentation of a public package leads somewhere.
func TestDocLinks(t *testing.T) {
	all := readPublicDocs(t)
	for importPath, p := range all {
		for name, text := range comments(p) {
			parsed := p.Parser().Parse(text)
			fail := func(link, problem string) {
				if problem != "" {
					t.Errorf("%s, %s: %s: %s", importPath, name, link, problem)
				}
			}
			for _, part := range prose(parsed.Content) {
				switch part := part.(type) {
				case comment.Plain:
					for _, m := range unresolved.FindAllStringSubmatch(string(part), -1) {
						fail(m[1], "it is no link; correct the name, or write the whole path of a package that is not imported")
					}
				case *comment.DocLink:
					fail(part.DefaultURL(""), all.checkSymbol(part.ImportPath, part.Recv, part.Name))
				case *comment.Link:
					label, _ := part.Text[0].(comment.Plain)
					fail(part.URL, all.checkURL(string(label), part.URL))
					if strings.HasPrefix(part.URL, docsURL+importPath+"#example-") {
						fail(part.URL, "the Example would stay folded; write "+reload+" before the #")
					}
				}
			}
			for _, def := range parsed.Links {
				if !def.Used {
					fail("["+def.Text+"]", "the text does not use this link; the brackets must be on one line")
				}
			}
		}
	}
}

// reference matches the name of a page of the manual, or of a section.
var reference = regexp.MustCompile(`docs/[\w/-]+\.md|§\d+`)

// Readers of a package's page can follow only links. TestDocLinks checks that these lead to a heading.
func TestReferencesToTheManualAreLinks(t *testing.T) {
	for importPath, p := range readPublicDocs(t) {
		for _, text := range slices.AppendSeq(innerComments(p), maps.Values(comments(p))) {
			for _, part := range prose(p.Parser().Parse(text).Content) {
				if plain, ok := part.(comment.Plain); ok && reference.MatchString(string(plain)) {
					t.Errorf("%s: delete the reference to the manual, or make it a link: %s", importPath, plain)
				}
			}
		}
	}
}

// innerComments returns the comments inside exported declarations: those of fields, methods of interfaces, and grouped values.
func innerComments(p *doc.Package) (texts []string) {
	collect := func(n ast.Node) bool {
		if c, ok := n.(*ast.CommentGroup); ok {
			texts = append(texts, c.Text())
		}
		return true
	}

	values := slices.Concat(p.Consts, p.Vars)
	for _, t := range p.Types {
		ast.Inspect(t.Decl, collect)
		values = slices.Concat(values, t.Consts, t.Vars)
	}
	for _, v := range values {
		ast.Inspect(v.Decl, collect)
	}
	return texts
}

// TestPackageCommentsLeadOn holds that the comment of each public library links to a name or to the manual.
func TestPackageCommentsLeadOn(t *testing.T) {
	isLink := func(part comment.Text) bool { _, plain := part.(comment.Plain); return !plain }
	for importPath, p := range readPublicDocs(t) {
		isLibrary := p.Name != "main" && len(p.Funcs)+len(p.Types) > 0
		if isLibrary && !slices.ContainsFunc(prose(p.Parser().Parse(p.Doc).Content), isLink) {
			t.Errorf("%s: the package comment has no link; add one to the name to start from, such as [New]", importPath)
		}
	}
}

// TestLinksOfAllPages holds that the links of the pages at the top, and the links from the manual to pkg.go.dev, lead somewhere.
func TestLinksOfAllPages(t *testing.T) {
	all := readPublicDocs(t)
	files, err := filepath.Glob("*.md")
	require.NoError(t, err)
	for name := range manual(t) {
		files = append(files, "docs/"+name)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range regexp.MustCompile(`\]\(([^) ]+)\)`).FindAllStringSubmatch(string(text), -1) {
			url := m[1]
			if !strings.Contains(url, "://") && !strings.Contains(file, "/") { // TestLinks checks the others
				url = filesURL + url
			}
			if problem := all.checkURL("", url); problem != "" {
				t.Errorf("%s: %s: %s", file, m[1], problem)
			}
		}
	}
}
