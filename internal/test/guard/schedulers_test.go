package guard_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// Users copy the schedulers and policies of the pages and Examples. So each of them must pass offertest, or have one of these
// phrases in its doc comment.
const (
	// shortMark is for a first program, and for an Example about something else.
	shortMark = "ignores failures, unlike the supervisor of https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md"
	// bugMark is for an Example that shows how offertest finds a bug.
	bugMark = "deliberate bug"
)

var (
	schedulerCode = regexp.MustCompile(`\bNopScheduler\b.*\n|\) \w+\((\w+ )?(framework\.)?Driver[,)]`)
	acceptCode    = regexp.MustCompile(`\bmsg\.Accept\{`) // a scheduler without a driver
	policyCode    = regexp.MustCompile(`\bRanking\{|\*(offer\.)?Cycle\)|\bNewOrderer: +\w+[,}(]|resource\.Quantities\) \(?(\w+ )?float64`)

	// In a scheduler that ignores failures, a Reconcile only looks safe. The other subjects are about failures.
	needsCare = regexp.MustCompile(`\.(Reconcile\w*|Acknowledge(Operation)?|\w+InverseOffers|LaunchReserved|Release)\(|\bframework\.Volume\b`)

	schedulerCheck = regexp.MustCompile(`^(exampletest\.Check|offertest\.CheckScheduler(Live)?|mesosv1test\.CheckSchedulerLive)\((t|yourTest),`)
	policyCheck    = regexp.MustCompile(`^offertest\.Check(Policy|PolicyOn|Config|Fairness)\(t,`)
	commentCode    = regexp.MustCompile(`(?m)^\s*//\t.*\n`)
)

// A definition is a function, a variable, or a type with its methods.
type definition struct {
	name, file, doc string
	isType          bool
	parts           []string        // its code, and that of each method
	uses            map[string]bool // the names in that code
	checks          map[string]bool // the names that it passes to a check of offertest
}

func (d *definition) code() string { return strings.Join(d.parts, "\n") }

func (d *definition) isScheduler() bool {
	return d.isType && schedulerCode.MatchString(d.code()+"\n") || acceptCode.MatchString(d.code())
}

func (d *definition) isSchedulerOrPolicy() bool {
	return !strings.HasPrefix(d.name, "Test") && (d.isScheduler() || policyCode.MatchString(d.code()))
}

// A scope has the definitions of one package or page, by name.
type scope map[string]*definition

func (s scope) definition(name string) *definition {
	if s[name] == nil {
		s[name] = &definition{name: name, uses: map[string]bool{}, checks: map[string]bool{}}
	}
	return s[name]
}

// add parses a Go file, and adds its definitions.
func (s scope) add(file, text string) error {
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}

	codeOf := func(n ast.Node) string {
		return text[positions.Position(n.Pos()).Offset:positions.Position(n.End()).Offset]
	}
	declare := func(name string, doc *ast.CommentGroup, n ast.Node) *definition {
		d := s.definition(name)
		d.file, d.doc = file, doc.Text()
		d.addPart(n, codeOf)
		return d
	}

	for _, decl := range parsed.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			if decl.Recv == nil {
				declare(decl.Name.Name, decl.Doc, decl)
				continue
			}
			receiver := s.definition(strings.TrimPrefix(codeOf(decl.Recv.List[0].Type), "*"))
			receiver.isType = true
			receiver.addPart(decl, codeOf)
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				switch spec := spec.(type) {
				case *ast.TypeSpec:
					declare(spec.Name.Name, decl.Doc, spec).isType = true
				case *ast.ValueSpec:
					declare(spec.Names[0].Name, decl.Doc, spec)
				}
			}
		}
	}
	return nil
}

func (d *definition) addPart(part ast.Node, codeOf func(ast.Node) string) {
	d.parts = append(d.parts, flat(codeOf(part)))
	collectNames(part, d.uses)

	for n := range ast.Preorder(part) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			continue
		}
		if policyCheck.MatchString(codeOf(call)) || schedulerCheck.MatchString(codeOf(call)) && hasFinalCheck(call.Args[1]) {
			collectNames(call.Args[1], d.checks)
		}
	}
}

// collectNames adds the names in some code, except those after a dot.
func collectNames(code ast.Node, names map[string]bool) {
	ast.Inspect(code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			collectNames(n.X, names)
			return false
		case *ast.Ident:
			names[n.Name] = true
		}
		return true
	})
}

// hasFinalCheck reports whether the function start of CheckScheduler returns something other than nil.
func hasFinalCheck(start ast.Expr) bool {
	literal, ok := start.(*ast.FuncLit)
	if !ok {
		return false
	}

	last, ok := literal.Body.List[len(literal.Body.List)-1].(*ast.ReturnStmt)
	if !ok || len(last.Results) != 1 {
		return false
	}

	name, isName := last.Results[0].(*ast.Ident)
	return !isName || name.Name != "nil"
}

// has reports whether a definition whose name has this prefix meets a condition.
func (s scope) has(prefix string, condition func(*definition) bool) bool {
	for name, d := range s {
		if strings.HasPrefix(name, prefix) && condition(d) {
			return true
		}
	}
	return false
}

// isInExample reports whether the reader of an Example sees d. A file that also has tests may have their schedulers, too.
func (s scope) isInExample(d *definition) bool {
	if strings.Contains(d.file, "example") {
		return true
	}
	return s.has("Example", func(e *definition) bool { return e.uses[d.name] })
}

// verdict says why d may be shown, or else what it lacks.
func (s scope) verdict(d *definition) (text string, ok bool) {
	showsFailure := func(e *definition) bool { return e.uses[d.name] && strings.Contains(e.code(), "// offertest: ") }

	checksIt := func(test *definition) bool { return test.checks[d.name] }

	switch {
	case strings.Contains(d.doc, shortMark) && d.isScheduler():
		if call := needsCare.FindString(d.code()); call != "" {
			return "is marked as ignoring failures, but has " + call + "…; remove that, or make it correct and check it", false
		}
		return "ignores failures", true
	case strings.Contains(d.doc, bugMark) && s.has("Example", showsFailure):
		return "has a deliberate bug", true
	case s.has("Test", checksIt), s.has("ExampleCheckSchedulerLive", checksIt):
		return "is checked", true
	case d.isScheduler():
		return "is not checked; create it in exampletest.Check with a final check of its purpose, or add the comment: It " + shortMark, false
	default:
		return "is not checked; give the policy a name, and pass it to offertest.CheckPolicy, CheckPolicyOn or CheckConfig in a test", false
	}
}

// isExcerptOf reports whether a page shows the code of whole. If it shows a type, it must show its comment and all methods.
func (d *definition) isExcerptOf(whole *definition) bool {
	if d.isType && d.file != "" && (d.doc != whole.doc || len(d.parts) != len(whole.parts)) {
		return false
	}
	return !slices.ContainsFunc(d.parts, func(part string) bool { return !slices.Contains(whole.parts, part) })
}

// A census has the schedulers and policies that readers see.
type census struct {
	packages map[string]scope // the code of tests and examples, by directory and package
	pages    map[string]scope
	passed   []string
	problems []string
}

func takeCensus(t *testing.T, project fs.FS) *census {
	c := &census{packages: map[string]scope{}, pages: map[string]scope{}}
	err := fs.WalkDir(project, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata" || name == "internal/test/guard" || entry.IsDir() && name == ".git":
			return fs.SkipDir
		case path.Ext(name) != ".go" && path.Ext(name) != ".md":
			return nil
		}

		text, err := fs.ReadFile(project, name)
		if err != nil {
			return err
		}
		return c.read(name, string(text))
	})
	require.NoError(t, err)

	c.judgeExamples()
	c.judgePages()
	slices.Sort(c.passed)
	slices.Sort(c.problems)
	return c
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

func (c *census) read(name, text string) error {
	switch {
	case path.Ext(name) == ".md":
		return c.readPage(name, text)
	case strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/example/"):
		key := path.Dir(name) + " " + packageClause.FindString(text)
		if c.packages[key] == nil {
			c.packages[key] = scope{}
		}
		return c.packages[key].add(name, text)
	}

	if !strings.Contains(text, "//\t") { // much faster than the pattern
		return nil
	}

	code := strings.Join(commentCode.FindAllString(text, -1), "")
	if schedulerCode.MatchString(code) || policyCode.MatchString(code) {
		c.problems = append(c.problems, name+": no test runs the scheduler or policy in a doc comment; make it an Example")
	}
	return nil
}

func (c *census) readPage(name, text string) error {
	page := scope{}
	c.pages[name] = page

	for _, found := range block.FindAllStringSubmatch(text, -1) {
		code := found[1]
		if !strings.HasPrefix(code, "package ") {
			code = "package page\n" + code
		}

		isFragment := page.add(name, code) != nil
		if isFragment && (schedulerCode.MatchString(code) || policyCode.MatchString(code)) {
			c.problems = append(c.problems, name+": show a scheduler or policy as a whole type or function, so that a test can check it")
		}
	}
	return nil
}

func (c *census) record(label string, s scope, d *definition) {
	if text, ok := s.verdict(d); ok {
		c.passed = append(c.passed, label+" "+text)
	} else {
		c.problems = append(c.problems, label+" "+text)
	}
}

func (c *census) judgeExamples() {
	for _, s := range c.packages {
		for _, d := range s {
			if d.isSchedulerOrPolicy() && s.isInExample(d) {
				c.record(d.file+": "+d.name, s, d)
			}
		}
	}
}

// judgePages judges the code of the pages by its copies in test files.
func (c *census) judgePages() {
	for name, page := range c.pages {
		for _, d := range page {
			if d.isSchedulerOrPolicy() {
				c.judgeCopies(name+": "+d.name, d)
			}
		}
	}
}

func (c *census) judgeCopies(label string, d *definition) {
	copies := 0
	for _, s := range c.packages {
		if whole := s[d.name]; whole != nil && d.isExcerptOf(whole) {
			c.record(label+" ("+whole.file+")", s, whole)
			copies++
		}
	}

	if copies == 0 {
		c.problems = append(c.problems, label+" is in no test file with the same comment and the same methods")
	}
}

// With -v, this lists them all.
func TestSchedulersAndPoliciesAreCheckedOrMarked(t *testing.T) {
	t.Chdir(projectRoot)
	c := takeCensus(t, os.DirFS("."))

	t.Log("\n" + strings.Join(c.passed, "\n"))
	for _, problem := range c.problems {
		t.Error(problem)
	}
	require.Contains(t, c.passed, "docs/frameworks.md: supervisor (example_test.go) is checked")
}

func TestCensusFindsWhatIsUnchecked(t *testing.T) {
	const (
		example   = "func Example() { run(&web{}) }\n"
		web       = "type web struct{ framework.NopScheduler }\n"
		marked    = "// It " + shortMark + "\n" + web
		reconcile = "func (*web) Reregistered(d framework.Driver, _ msg.MasterInfo) { d.Reconcile() }\n"
		check     = "func TestWeb(t *testing.T) { exampletest.Check(t, func(c *C) func() error { c.Scheduler(info, &web{}); return WANT }) }\n"
		policy    = "func spot() offer.Policy { return offer.Ranking{} }\n"
	)
	checked := strings.Replace(check, "WANT", "running(c)", 1)

	for name, x := range map[string]struct{ code, page, comment, problem string }{
		"checked":             {code: example + web + checked, page: web},
		"marked":              {code: example + marked, page: marked},
		"only a test's":       {code: web},
		"unchecked":           {code: example + web, problem: "web is not checked"},
		"no final check":      {code: example + web + strings.Replace(check, "WANT", "nil", 1), problem: "web is not checked"},
		"only looks safe":     {code: example + marked + reconcile, problem: "but has .Reconcile("},
		"bug is not shown":    {code: example + "// It has a " + bugMark + ".\n" + web, problem: "web is not checked"},
		"unchecked in a page": {code: web, page: web, problem: "page.md: web (a_test.go) is not checked"},
		"another copy":        {code: web + reconcile + checked, page: web, problem: "web is in no test file"},
		"page lacks the mark": {code: marked, page: web, problem: "web is in no test file"},
		"checked policy":      {code: policy + "func TestSpot(t *testing.T) { offertest.CheckPolicy(t, spot) }\n", page: policy},
		"unchecked policy":    {code: policy, page: policy, problem: "spot (a_test.go) is not checked"},
		"policy in Example":   {code: "func Example() { use(offer.Ranking{}) }\n", problem: "give the policy a name"},
		"policy in fragment":  {page: "policy := offer.Ranking{}\n", problem: "as a whole type or function"},
		"in a doc comment":    {comment: "//\t" + web, problem: "make it an Example"},
	} {
		t.Run(name, func(t *testing.T) {
			problems := takeCensus(t, fstest.MapFS{
				"a_test.go": {Data: []byte("package a\n" + x.code)},
				"doc.go":    {Data: []byte(x.comment + "package a\n")},
				"page.md":   {Data: []byte("```go\n" + x.page + "```\n")},
			}).problems

			if x.problem == "" {
				require.Empty(t, problems)
				return
			}
			require.Len(t, problems, 1)
			require.Contains(t, problems[0], x.problem)
		})
	}
}
