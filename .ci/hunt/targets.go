package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

// The number of cases for each property. A case with goroutines and sockets is much slower.
const (
	sequentialChecks = 1000
	otherChecks      = 20
)

// A target is a random test, or the soak.
type target struct {
	name    string
	program *program
	args    func(seed uint64) []string
	env     func(seed uint64) []string
	repeat  func(seed uint64) string // a command for a shell in the project's root
}

// A program is built when its first target runs.
type program struct {
	dir   string // where it runs
	path  string
	build func() error
}

func newProgram(ctx context.Context, dir, path string, goArgs ...string) *program {
	build := func() error {
		cmd := exec.CommandContext(ctx, "go", goArgs...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s: %w\n%s", dir, err, out)
		}
		return nil
	}
	return &program{dir: dir, path: path, build: sync.OnceValue(build)}
}

func soak(ctx context.Context, scratch string) target {
	path := filepath.Join(scratch, "proffer")
	args := func(seed uint64) []string {
		return []string{"soak", "--seed", fmt.Sprint(seed), "--seeds", "16", "--faults", "100"}
	}

	return target{
		name:    "soak",
		program: newProgram(ctx, ".", path, "build", "-o", path, "./cmd/proffer"),
		args:    args,
		env:     func(uint64) []string { return nil },
		repeat:  func(seed uint64) string { return "go run ./cmd/proffer " + strings.Join(args(seed), " ") },
	}
}

// findTests returns the random tests of the main module.
func findTests(ctx context.Context, scratch string, sequential *regexp.Regexp) (tests []target, _ error) {
	folders, err := testFiles(ctx)
	if err != nil {
		return nil, err
	}

	for i, f := range folders {
		names, err := randomTests(f.files)
		if err != nil {
			return nil, err
		}

		checks := otherChecks
		if sequential.MatchString(f.dir) {
			checks = sequentialChecks
		}

		path := filepath.Join(scratch, fmt.Sprint(i, ".test"))
		binary := newProgram(ctx, f.dir, path, "test", "-c", "-vet=off", "-o", path)
		for _, name := range names {
			tests = append(tests, newTest(binary, name, checks))
		}
	}
	return tests, nil
}

func newTest(binary *program, name string, checks int) target {
	env := func(seed uint64) []string {
		return []string{"PROFFER_TESTS=long", fmt.Sprint("RAPID_SEED=", seed), fmt.Sprint("RAPID_CHECKS=", checks)}
	}

	return target{
		name:    binary.dir + " " + name,
		program: binary,
		args:    func(uint64) []string { return []string{"-test.run=^" + name + "$", "-test.timeout=" + testTimeout} },
		env:     env,
		repeat: func(seed uint64) string {
			return fmt.Sprintf("%s go test -count=1 -timeout %s ./%s -run '^%s$'", strings.Join(env(seed), " "), testTimeout, binary.dir, name)
		},
	}
}

type folder struct {
	dir   string // relative to the project's root
	files []string
}

// testFiles returns the test files that are built on this system.
func testFiles(ctx context.Context) (folders []folder, _ error) {
	list := exec.CommandContext(ctx, "go", "list", "-json=Dir,Module,TestGoFiles,XTestGoFiles", "./...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}

	for in := json.NewDecoder(bytes.NewReader(out)); in.More(); {
		var p struct {
			Dir                       string
			Module                    struct{ Dir string }
			TestGoFiles, XTestGoFiles []string
		}
		if err := in.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}

		dir, err := filepath.Rel(p.Module.Dir, p.Dir)
		if err != nil {
			return nil, err
		}

		f := folder{dir: filepath.ToSlash(dir)}
		for _, name := range append(p.TestGoFiles, p.XTestGoFiles...) {
			f.files = append(f.files, filepath.Join(dir, name))
		}
		folders = append(folders, f)
	}
	return folders, nil
}
