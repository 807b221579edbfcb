package guard_test

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	heading  = regexp.MustCompile(`(?m)^#+ (.+)$`)
	rules    = regexp.MustCompile(`^(\d+)\. `)
	citation = regexp.MustCompile(`docs/([\w/-]+\.md)|§(\d+(?:\.\d+)*)`)

	linkToCommit = regexp.MustCompile(`/blob/[0-9a-f]{8}/\S+`) // its page may be gone today
)

// TestCitations holds that each citation, such as "docs/roles.md §2, §4", leads to a numbered section of the manual.
func TestCitations(t *testing.T) {
	t.Chdir(projectRoot)
	sections := map[string]bool{}
	for name, text := range manual(t) {
		for _, h := range heading.FindAllStringSubmatch(text, -1) {
			if n := rules.FindStringSubmatch(h[1]); n != nil {
				sections[name+" §"+n[1]] = true
			}
		}
	}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		path = filepath.ToSlash(path)
		if err != nil || d.IsDir() {
			if d.Name() == ".git" || d.Name() == "docs" || path == "internal/test/released/testdata" {
				return fs.SkipDir
			}
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil || path == "internal/test/guard/docs_test.go" || strings.HasSuffix(path, ".gz") {
			return err
		}
		page := ""
		for _, m := range citations(string(text)) {
			if m[1] != "" {
				page = m[1]
				if _, err := os.Stat("docs/" + page); err != nil {
					t.Errorf("%s cites docs/%s, which is not there", path, page)
				}
				continue
			}
			at := page + " §" + m[2]
			if !sections[at] {
				t.Errorf("%s cites docs/%s, which is not there", path, at)
			}
		}
		return nil
	})
	require.NoError(t, err)
}

// citations returns the matches of citation. It skips the other lines first, because the pattern is slow.
func citations(text string) (matches [][]string) {
	for line := range strings.Lines(text) {
		if strings.Contains(line, "docs/") || strings.Contains(line, "§") {
			line = linkToCommit.ReplaceAllString(line, "")
			matches = append(matches, citation.FindAllStringSubmatch(line, -1)...)
		}
	}
	return matches
}

var link = regexp.MustCompile(`\]\(([^)#:]*)(#[^)]+)?\)`)

// TestLinks holds that each link between files of the project leads somewhere.
func TestLinks(t *testing.T) {
	t.Chdir(projectRoot)
	pages := manual(t)
	for _, name := range []string{"README.md", "BENCHMARKS.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"} {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		pages["../"+name] = string(text)
	}

	for name, text := range pages {
		for _, l := range link.FindAllStringSubmatch(text, -1) {
			to := filepath.Join("docs", name)
			if l[1] != "" {
				to = filepath.Join("docs", filepath.Dir(name), l[1])
			}
			_, err := os.Stat(to)
			if !os.IsNotExist(err) && l[2] != "" {
				there, err := os.ReadFile(to)
				require.NoError(t, err)
				if !slices.Contains(anchors(string(there)), l[2]) {
					t.Errorf("docs/%s: %s has no heading for %s", name, to, l[2])
				}
			}
			if err != nil {
				t.Errorf("docs/%s: %s is not there", name, to)
			}
		}
	}
}

// The cluster's pages have their own index. Other pages are in the library's index, or in CONTRIBUTING.md.
func TestIndexListsEveryPage(t *testing.T) {
	t.Chdir(projectRoot)
	contributing, err := os.ReadFile("CONTRIBUTING.md")
	require.NoError(t, err)

	pages := manual(t)
	for name := range pages {
		index := "README.md"
		if folder := path.Dir(name); folder != "." && path.Base(name) != index {
			index = path.Join(folder, index)
		}

		target := strings.TrimPrefix(name, path.Dir(index)+"/")
		isListed := strings.Contains(pages[index], "]("+target+")")
		isForContributors := strings.Contains(string(contributing), "](docs/"+name+")")
		if name != index && !isListed && !isForContributors {
			t.Errorf("docs/%s has no link to %s", index, target)
		}
	}
}

var notInAnchors = regexp.MustCompile(`[^\p{L}\p{N} _-]`)

// anchors are the names by which headings are linked to.
func anchors(text string) (list []string) {
	for _, h := range heading.FindAllStringSubmatch(text, -1) {
		name := notInAnchors.ReplaceAllString(strings.ToLower(h[1]), "")
		list = append(list, "#"+strings.ReplaceAll(name, " ", "-"))
	}
	return list
}

// manual is the text of each page, by its path below docs.
func manual(t *testing.T) map[string]string {
	t.Helper()
	docs, pages := os.DirFS("docs"), map[string]string{}
	err := fs.WalkDir(docs, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".md") {
			return err
		}
		text, err := fs.ReadFile(docs, name)
		pages[name] = string(text)
		return err
	})
	require.NoError(t, err)
	require.NotEmpty(t, pages)
	return pages
}

// testFiles is the text of each file of tests.
func testFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, "_test.go") || path == "internal/test/guard/docs_test.go" {
			return err
		}
		text, err := os.ReadFile(path)
		files[path] = string(text)
		return err
	})
	require.NoError(t, err)
	return files
}
