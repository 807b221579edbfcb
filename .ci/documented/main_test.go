package main

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

const examples = `package old_test

import (
	"fmt"
	"testing"

	"github.com/proffer-go/proffer/role"
)

func show(r role.Name) { fmt.Println(r) }

func TestIsLeftOut(t *testing.T) { role.Gone() }

func Example_works() {
	show(role.Default)
	// Output: *
}

func Example_differs() {
	show(role.Default)
	// Output: all
}

func Example_accepted() { role.Gone() }
`

const page = "```go\npackage main\n\nimport \"fmt\"\n\nfunc main() { fmt.Println(8) }\n```\n\n```\n16\n```\n"

const changelog = "# Changelog\n\n## Next\n\n### Upgrade steps\n\n* `old.Example_accepted`\n\n## Earlier\n\n### Upgrade steps\n\n* `old.Example_differs`\n"

func TestOnlyAnUpgradeStepExcusesABreak(t *testing.T) {
	c := &check{release: t.TempDir(), scratch: t.TempDir(), steps: upgradeSteps(changelog)}
	require.NoError(t, os.CopyFS(c.release, fstest.MapFS{
		"example_test.go": {Data: []byte(examples)},
		"README.md":       {Data: []byte(page)},
	}))
	t.Chdir("../..")

	c.tryExamples(".")
	require.Equal(t, []int{1, 1, 1}, []int{c.working, c.accepted, c.broken})

	c.tryPage("README.md")
	require.Equal(t, 2, c.broken)
}
