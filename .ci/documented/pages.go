package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// wholeProgram matches a block of Go that begins with a package clause, and the block with its output, if that follows at once.
var wholeProgram = regexp.MustCompile("(?s)```go\n(package .*?)```\n(?:\n```\n(.*?)```)?")

// tryPage tries the whole programs of a page. They are named like "README.md, program 2".
func (c *check) tryPage(page string) {
	text := string(must(os.ReadFile(filepath.Join(c.release, page))))

	firstProgram := ""
	for i, block := range wholeProgram.FindAllStringSubmatch(text, -1) {
		name := fmt.Sprintf("%s, program %d", page, i+1)
		code, output := block[1], block[2]

		if strings.Contains(code, "\nfunc Test") {
			c.judge(name, c.tryTest(code, firstProgram))
			continue
		}

		if firstProgram == "" {
			firstProgram = code
		}
		c.judge(name, c.tryProgram(code, output))
	}
}

// tryTest runs a test. One in package main tests the first program of its page.
func (c *check) tryTest(code, firstProgram string) error {
	files := map[string]string{"page_test.go": code}
	if strings.HasPrefix(code, "package main") {
		files["main.go"] = firstProgram
	}

	binary, err := c.buildTest(".", files)
	if err != nil {
		return err
	}
	_, err = run(c.scratch, binary)
	return err
}

// tryProgram only builds a program whose output the page does not show, because it may be a server.
func (c *check) tryProgram(code, want string) error {
	binary, err := c.build(".", map[string]string{"main.go": code}, "build")
	if err != nil || want == "" {
		return err
	}

	got, err := run(c.scratch, binary)
	if err == nil && got != want {
		return fmt.Errorf("it prints %q instead of %q", got, want)
	}
	return err
}
