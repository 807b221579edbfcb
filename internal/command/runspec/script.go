package runspec

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/internal/command/cli"
)

// maxScript is the limit of a submitted command with its variables, in bytes.
const maxScript = 256 << 10

// scriptName returns the name that the script of --script has on the agent.
func scriptName(file string) string {
	if file == "-" {
		return "script"
	}
	return strings.ToValidUTF8(filepath.Base(file), "_")
}

// withScript returns a check that first reads the file of --script into text, and sets the flags that it has.
func withScript(f *cli.Flags, file, text *string, check cli.Action) cli.Action {
	return func(c *cli.Call) (err error) {
		switch {
		case !f.Has("script"):
			warnOfScriptAsCommand(c)
			warn(c, slurmVariables(strings.Join(c.Args, " "))...)
			return check(c)
		case *file == "":
			return errors.New("--script: name a file, or - for standard input")
		case *file == "-" && f.Lookup("each").Value.String() == "-":
			return errors.New("--script and --each cannot both read standard input; name a file for one of them")
		}
		var used []scriptFlag
		if *text, err = readScript(c, *file); err == nil {
			used, err = setScriptFlags(c, f, *text)
		}
		if err != nil {
			return fmt.Errorf("--script %s: %w", *file, err)
		}
		warn(c, slurmVariables(*text)...)
		return withScriptLine(check(c), used)
	}
}

var (
	interpreterName = regexp.MustCompile(`^((ba|da|k|z|t?c)?sh|python[0-9.]*|perl|Rscript|julia)$`)
	anyFlagLine     = regexp.MustCompile(`(?m)^#(PROFFER|SBATCH|PBS)[ \t]+-`)
)

// warnOfScriptAsCommand warns if a command such as ./job.sh or bash job.sh names a script with flags, which only --script reads.
func warnOfScriptAsCommand(c *cli.Call) {
	at := slices.IndexFunc(c.Args, func(arg string) bool {
		return !interpreterName.MatchString(filepath.Base(arg)) && !strings.HasPrefix(arg, "-")
	})
	if at < 0 {
		return
	}
	file := c.Args[at]
	if inPath, err := exec.LookPath(file); err == nil && at == 0 {
		file = inPath
	}
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxScript {
		return
	}
	raw, err := os.ReadFile(file)
	if err != nil || slices.Contains(raw, 0) {
		return
	}
	if m := anyFlagLine.FindStringSubmatch(withPlainSpaces(string(raw))); m != nil {
		warn(c, fmt.Sprintf("the #%s lines of %s are ignored; Proffer looks at them only with --script %[2]s", m[1], quoteWord(file)))
	}
	warn(c, slurmVariables(string(raw))...)
}

// readScript reads the file of --script.
func readScript(c *cli.Call, file string) (string, error) {
	raw, err := readInput(c, file, func(in io.Reader) ([]byte, error) { return io.ReadAll(io.LimitReader(in, maxScript+1)) })
	if err != nil {
		return "", err
	}
	if len(raw) > maxScript {
		return "", fmt.Errorf("it has more than %d KiB; keep large programs and data in files that the agents can read", maxScript>>10)
	}
	decoded, err := usertext.Decode(raw)
	if err != nil && bytes.IndexByte(raw, 0) >= 0 {
		return "", fmt.Errorf("%w; if it is not a text but a program, name it after -- instead", err)
	}
	if err != nil {
		return "", err
	}
	text := string(decoded)
	switch rest := strings.TrimSpace(text); {
	case rest == "":
		return "", errors.New("it is empty")
	case strings.Contains(text, "\r\n"):
		line := 1 + strings.Count(text[:strings.Index(text, "\r\n")], "\n")
		return "", fmt.Errorf("line %d has a Windows line end (CR LF), which shells misread; convert the file with dos2unix", line)
	case strings.Contains(text, "\r") && !strings.Contains(rest, "\n"):
		return "", errors.New("its lines end with CR, which shells misread; convert the file with mac2unix")
	case strings.HasPrefix(rest, "#!") && !strings.HasPrefix(text, "#!"):
		c.Tell("warning: /bin/sh runs the script, because #! counts only at its very beginning")
	}
	return text, nil
}
