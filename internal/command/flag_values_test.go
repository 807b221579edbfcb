package command

import (
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
)

// dryResult is what a command has made of its arguments.
type dryResult struct {
	status int
	told   string
	flags  *cli.Flags
	args   []string
}

// dryRun reads and checks the arguments of a command, but does not run it.
func dryRun(command cli.Command, args ...string) (result dryResult) {
	declare := command.Flags
	command.Flags = func(f *cli.Flags) (check, run cli.Action) {
		check, _ = declare(f)
		return check, func(c *cli.Call) error {
			result.flags, result.args = f, c.Args
			return nil
		}
	}

	var told strings.Builder
	call := cli.Call{Args: append([]string{command.Name}, args...), Stdout: io.Discard, Stderr: &told}
	result.status = cli.Run([]cli.Command{command}, call)
	result.told = told.String()
	return result
}

// unchecked returns a command that accepts any combination of its flags.
func unchecked(command cli.Command) cli.Command {
	declare := command.Flags
	command.Flags = func(f *cli.Flags) (check, run cli.Action) {
		_, run = declare(f)
		return nil, run
	}
	return command
}

func commandNamed(name string) cli.Command {
	return commands[slices.IndexFunc(commands, func(c cli.Command) bool { return c.Name == name })]
}

func fileWithText(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// forEveryFlag runs a subtest for each flag of each command.
func forEveryFlag(t *testing.T, of []cli.Command, test func(*testing.T, cli.Command, *flag.Flag)) {
	for _, command := range of {
		t.Run(command.Name, func(t *testing.T) {
			if command.Commands != nil {
				forEveryFlag(t, command.Commands, test)
				return
			}

			f := &cli.Flags{FlagSet: flag.NewFlagSet("", flag.ContinueOnError)}
			command.Flags(f)
			f.VisitAll(func(g *flag.Flag) {
				t.Run(g.Name, func(t *testing.T) { test(t, command, g) })
			})
		})
	}
}

// valueCases are the texts that all flags of one type must read alike.
type valueCases struct {
	right map[string]string // with the value that results
	wrong map[string]string // with a part of the error
}

func casesOfFlag(t *testing.T, g *flag.Flag) valueCases {
	typed, ok := g.Value.(flag.Getter)
	if !ok {
		return valueCases{}
	}

	switch value := typed.Get().(type) {
	case string:
	case bool:
		return valueCases{
			right: map[string]string{"true": "true", "0": "false"},
			wrong: map[string]string{"yes": "true or false"},
		}
	case int, int64, uint64:
		return valueCases{
			right: map[string]string{"010": "10", "009": "9", "000": "0", "0_10": "10", "1_000": "1000", "0x10": "16"},
			wrong: map[string]string{"high": "a whole number", "1.5": "a whole number", strings.Repeat("9", 20): "18 digits"},
		}
	case time.Duration:
		return valueCases{
			right: map[string]string{"7d": "168h0m0s", "1d12h": "36h0m0s", "1:30:00": "1h30m0s", "1.5ms": "1.5ms", "0": "0s"},
			wrong: map[string]string{"30": "a duration with its units, such as", "1w": "a duration"},
		}
	default:
		t.Errorf("package cli does not say what a flag of type %T wants; add it to setValue", value)
	}
	return valueCases{}
}

// readFromEverySource gives a flag a text on the command line and, for a daemon, in a file and in a variable.
func readFromEverySource(t *testing.T, command cli.Command, name, text string) []dryResult {
	command = unchecked(command)
	typed := dryRun(command, "--"+name+"="+text)
	if !command.Settings {
		return []dryResult{typed}
	}

	inFile := dryRun(command, "--config", fileWithText(t, name+" = "+text))
	t.Setenv(cli.Variable(name), text)
	defer t.Setenv(cli.Variable(name), "")
	return []dryResult{typed, inFile, dryRun(command)}
}

func TestEveryFlag(t *testing.T) {
	forEveryFlag(t, commands, func(t *testing.T, command cli.Command, g *flag.Flag) {
		cases := casesOfFlag(t, g)
		for text, want := range cases.right {
			for _, got := range readFromEverySource(t, command, g.Name, text) {
				require.Equal(t, cli.ExitOK, got.status, got.told)
				require.Equal(t, want, got.flags.Lookup(g.Name).Value.String(), text)
			}
		}
		for text, want := range cases.wrong {
			for _, got := range readFromEverySource(t, command, g.Name, text) {
				require.Equal(t, cli.ExitUsage, got.status, text)
				require.Contains(t, got.told, want)
			}
		}

		if got := dryRun(unchecked(command), "--"+g.Name+"=?"); got.status != cli.ExitOK {
			require.Contains(t, got.told, ": want ")
		}
		requireWarningOfRepeat(t, command, g)
		requireDaysAreRead(t, command, g)
	})
}

// requireWarningOfRepeat requires one warning, unless the help says that the flag may be repeated.
func requireWarningOfRepeat(t *testing.T, command cli.Command, g *flag.Flag) {
	placeholder, _ := flag.UnquoteUsage(g)
	word := "--" + g.Name + "=0"
	switch {
	case g.Name == "signal":
		word = "--signal=TERM"
	case placeholder == "ROLE=RESOURCES":
		word += "=cpus:1"
	case g.Name == "port" && command.Args == cli.ArgsLast:
		require.Contains(t, dryRun(command, word, word, "true").told, "only once")
		return
	case command.Name == "quota" && (g.Name == "limit" || g.Name == "guarantee"):
		require.Contains(t, dryRun(command, word, word, "web").told, "only once")
		return
	}
	require.NotContains(t, dryRun(unchecked(command), word).told, "is repeated")

	warnings := 1
	if strings.Contains(g.Usage, "may be repeated") {
		warnings = 0
	}
	got := dryRun(unchecked(command), word, word, word)
	require.Equal(t, cli.ExitOK, got.status, got.told)
	require.Equal(t, warnings, strings.Count(got.told, "is repeated, and only its last value counts"), got.told)
}

// requireDaysAreRead also covers the durations that a command reads only in its check.
func requireDaysAreRead(t *testing.T, command cli.Command, g *flag.Flag) {
	if placeholder, _ := flag.UnquoteUsage(g); placeholder != "TIME" && placeholder != "DURATION" {
		return
	}

	days := "7d"
	if g.Name == "grace" { // at most an hour
		days = "0.01d"
	}
	required := []string{"--master", "127.0.0.1:1", "r1"}
	switch command.Name {
	case "local":
		required = nil
	case "master":
		required = []string{"--registry", t.TempDir()}
	case "agent":
		required = []string{"--master", "127.0.0.1:1", "--work-dir", t.TempDir()}
	}

	got := dryRun(command, append([]string{"--" + g.Name, days}, required...)...)
	require.Equal(t, cli.ExitOK, got.status, got.told)
}

func TestOverridingAnotherSourceIsNoRepeat(t *testing.T) {
	t.Setenv("PROFFER_LEND", "2s")
	got := dryRun(unchecked(commandNamed("master")), "--lend", "1s", "--config", fileWithText(t, "lend = 3s"))
	require.NotContains(t, got.told, "repeated")

	got = dryRun(unchecked(commandNamed("agent")), "--work_dir", "a", "--work-dir", "b")
	require.Contains(t, got.told, "--work-dir is repeated", "but Mesos's name is the same flag")
}

func TestValueOfASwitchIsNotRunAsTheCommand(t *testing.T) {
	for _, name := range []string{"run", "submit"} {
		command := unchecked(commandNamed(name))
		for _, line := range []string{
			"--env-all true -- make", "--env-all true make", "-here False --cpus 2 make", "--here yes -- make", "--mpi 1 --nodes 2 -- make",
		} {
			got := dryRun(command, strings.Fields(line)...)
			require.Equal(t, cli.ExitUsage, got.status, line)
			require.Contains(t, got.told, strings.Fields(line)[0]+" takes no separate value")
		}

		for line, want := range map[string]string{
			"true a":                 "true a",
			"--here true":            "true",
			"--here -- true -- a":    "true -- a",
			"--here=true true a":     "true a",
			"--name here true a":     "true a",
			"--here yes hello":       "yes hello",
			"--here git log -- file": "git log -- file",
		} {
			require.Equal(t, strings.Fields(want), dryRun(command, strings.Fields(line)...).args, line)
		}
	}
}

func TestScriptLinesAreReadLikeTheCommandLine(t *testing.T) {
	submit := func(lines string, flags ...string) dryResult {
		script := fileWithText(t, "#PROFFER "+lines+"\ntrue\n")
		return dryRun(commandNamed("submit"), append(flags, "--master", "127.0.0.1:1", "--script", script)...)
	}

	got := submit("--priority -010 --env A=1 --env B=2 --cpus 1", "--cpus", "2")
	require.Empty(t, got.told)
	require.Equal(t, "-10", got.flags.Lookup("priority").Value.String())

	for lines, want := range map[string]string{
		"--retries 1\n#PROFFER --retries 2": "warning: --retries is repeated in line 2 of the script",
		"--priority high":                   `line 1: invalid value "high" for --priority: want a whole number`,
		"--here=yes":                        "want true or false",
		"--here true":                       "--here takes no separate value",
		"--port 1 --port 2":                 "only once",
	} {
		told := submit(lines).told
		require.Contains(t, told, want)
		require.Equal(t, 1, strings.Count(told, "\n"), told)
	}
}

func TestArgumentsOfAScriptMayFollowASwitch(t *testing.T) {
	script := fileWithText(t, "echo $1 $2\n")
	for _, name := range []string{"run", "submit"} {
		command := unchecked(commandNamed(name))

		got := dryRun(command, "--script", script, "--here", "false", "5")
		require.Equal(t, []string{"false", "5"}, got.args, got.told)

		got = dryRun(command, "--script", script, "--here", "false", "--", "5")
		require.Equal(t, cli.ExitUsage, got.status)
		require.Contains(t, got.told, "--here takes no separate value")
	}
}

const unexpandedWarning = "which only a shell expands"

func TestEveryPathThatNeedsAShellGetsAWarning(t *testing.T) {
	forEveryFlag(t, commands, func(t *testing.T, command cli.Command, g *flag.Flag) {
		warnings := 1
		if wants, _ := flag.UnquoteUsage(g); wants == "ROLE" || wants == "NAME" || wants == "USER" {
			warnings = 0
		}

		for _, got := range readFromEverySource(t, command, g.Name, "~/secret") {
			isAliasInFile := strings.Contains(got.told, "has no flag") || strings.Contains(got.told, "sets no flag")
			if g.Usage == "" && (isAliasInFile || got.told == "") { // only the command line can set an alias
				continue
			}
			require.Equal(t, warnings, strings.Count(got.told, unexpandedWarning), got.told)
		}
	})
}

func TestFormsOfPathsThatNeedAShell(t *testing.T) {
	for path, prefix := range map[string]string{
		"~": "~", "~/a": "~", "~ann/a": "~ann", "$HOME": "$HOME", "$HOME/a": "$HOME", "${STATE}/a": "${STATE}", "file://~/a": "~",
		"./~": "", "a/~/b": "", "/$HOME": "", "~a": "", "$a": "",
	} {
		got := dryRun(commandNamed("local"), "--work_dir", path)
		require.Equal(t, cli.ExitOK, got.status, got.told)
		require.Equal(t, strings.TrimPrefix(path, "file://"), got.flags.Lookup("work-dir").Value.String(), "it is not expanded")

		if prefix == "" {
			require.Empty(t, got.told)
			continue
		}
		require.Contains(t, got.told, "--work_dir begins with "+prefix+", ")
		require.Equal(t, 1, strings.Count(got.told, "\n"), got.told)
	}
}

func TestOtherSourcesOfPathsThatNeedAShell(t *testing.T) {
	require.Contains(t, dryRun(unchecked(commandNamed("init")), "~/lab").told, "an argument begins with ~")
	require.Contains(t, dryRun(commandNamed("backup"), "--config", fileWithText(t, "registry = ~/state"), "out").told, "--registry begins with ~")

	script := fileWithText(t, "#PROFFER --image ~/lab.sif\ntrue\n")
	require.Contains(t, dryRun(commandNamed("submit"), "--master", "127.0.0.1:1", "--script", script).told, "--image begins with ~")
	require.Empty(t, dryRun(commandNamed("submit"), "--master", "127.0.0.1:1", "--", "sh", "-c", "~/train").told)

	t.Setenv("PROFFER_CREDENTIALS", "~/users")
	require.Contains(t, dryRun(commandNamed("ps"), "--master", "127.0.0.1:1").told, "PROFFER_CREDENTIALS begins with ~")
}

func TestNamesAreNotTakenForPaths(t *testing.T) {
	for _, line := range []string{"submit --role ~ann/dev --name ~/train -- true", "ps --role ~ann/dev", "weight ~ann/dev 2", "logs ~/train"} {
		words := strings.Fields(line)
		got := dryRun(commandNamed(words[0]), append([]string{"--master", "127.0.0.1:1"}, words[1:]...)...)
		require.Equal(t, cli.ExitOK, got.status, got.told)
		require.Empty(t, got.told, line)
	}
}
