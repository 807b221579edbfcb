// Command documented builds and runs the programs that a release documents, against the code in the current folder. These are its Examples,
// and the whole programs and tests of its pages. A program may only break if the upgrade steps of CHANGELOG.md name it.
//
//	go run ./.ci/documented FOLDER-OF-THE-RELEASE
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// runTimeout limits each run of a program.
const runTimeout = 5 * time.Minute

// A check tries the programs of a release, and counts the results.
type check struct {
	release string // its folder
	scratch string
	steps   string // the upgrade steps of the next release

	working, accepted, broken int
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: documented FOLDER-OF-THE-RELEASE")
	}

	c := &check{release: must(filepath.Abs(os.Args[1])), scratch: must(os.MkdirTemp("", "documented"))}
	c.steps = upgradeSteps(string(must(os.ReadFile("CHANGELOG.md"))))
	err := fs.WalkDir(os.DirFS(c.release), ".", c.visit)
	_ = os.RemoveAll(c.scratch)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Printf("documented programs: %d work, %d have an upgrade step, %d are broken\n", c.working, c.accepted, c.broken)
	if c.broken > 0 || c.working == 0 {
		log.Fatal("keep these programs working. If users gain by a break, add its step to CHANGELOG.md, with the name in backticks")
	}
}

// upgradeSteps returns the steps of the first release in a changelog.
func upgradeSteps(changelog string) string {
	_, latest, _ := strings.Cut(changelog, "\n## ")
	latest, _, _ = strings.Cut(latest, "\n## ")
	_, steps, _ := strings.Cut(latest, "\n### Upgrade steps")
	return steps
}

func (c *check) visit(name string, entry fs.DirEntry, err error) error {
	switch {
	case err != nil:
		return err
	case entry.Name() == "internal" || entry.Name() == "testdata":
		return fs.SkipDir
	case entry.IsDir():
		c.tryExamples(name)
	case strings.HasSuffix(name, ".md"):
		c.tryPage(name)
	}
	return nil
}

// judge counts the result of one program.
func (c *check) judge(name string, failure error) {
	switch {
	case failure == nil:
		c.working++
	case strings.Contains(c.steps, "`"+name+"`"):
		c.accepted++
		fmt.Printf("%s has changed, and has an upgrade step\n", name)
	default:
		c.broken++
		fmt.Printf("FAIL %s: %.2000v\n", name, failure)
	}
}

// build compiles files as a new package of a module, and returns the binary. The package exists only in an overlay.
func (c *check) build(module string, files map[string]string, command ...string) (binary string, err error) {
	const pkg = "./documented"

	overlay := map[string]string{}
	for name, text := range files {
		overlay[filepath.Join(pkg, name)] = c.write(name, []byte(text))
	}

	binary = filepath.Join(c.scratch, "program")
	command = append(command, "-overlay", c.write("overlay.json", must(json.Marshal(map[string]any{"Replace": overlay}))))
	if module != "." {
		command = append(command, "-race") // as for its tests, so that its large dependencies are built only once
	}

	cmd := exec.Command("go", append(command, "-ldflags=-s -w", "-o", binary, pkg)...)
	cmd.Dir = module
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("it does not build: %s", out)
	}
	return binary, nil
}

func (c *check) buildTest(module string, files map[string]string) (binary string, err error) {
	return c.build(module, files, "test", "-c", "-vet=off")
}

func (c *check) write(name string, text []byte) (path string) {
	path = filepath.Join(c.scratch, name)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		log.Fatal(err)
	}
	return path
}

// run returns the standard output of a program.
func run(dir, binary string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()

	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr

	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w: %s%s", err, out, stderr.String())
	}
	return string(out), nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
