//go:build unix

package process_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/inproc"
)

// standIn returns options with a script in the place of Apptainer.
func standIn(t *testing.T, script string) process.Options {
	file := filepath.Join(t.TempDir(), "apptainer")
	require.NoError(t, os.WriteFile(file, []byte("#!/bin/sh\n"+script), 0o755))
	return process.Options{Apptainer: []string{file}}
}

// printsCommand prints the verb, the image and the command.
const printsCommand = `printf '%s|' "$1"; while [ "$1" != --mount ]; do shift; done; shift 2; printf '%s|' "$@"`

const tiny = `{"type":"DOCKER","docker":{"image":"tiny"}}`

func TestImagesOfContainerInfos(t *testing.T) {
	c := start(t, standIn(t, printsCommand))
	docker := func(more string) string { return `{"type":"DOCKER","docker":{"image":` + more + `}}` }
	const mesos = `{"type":"MESOS","mesos":{"image":{"type":"DOCKER","cached":true,"docker":{"name":"host:5000/a:1"}}}}`
	line := msg.CommandInfo{Shell: true, Value: "a; b"}
	for i, x := range []struct {
		container string
		command   msg.CommandInfo
		out, told string
	}{
		{docker(`"a:1","network":"HOST","privileged":false,"parameters":[],"force_pull_image":true`), line, "exec|docker://a:1|/bin/sh|-c|a; b|", ""},
		{mesos, msg.CommandInfo{Value: "cat", Arguments: []string{"other name", "x"}}, "exec|docker://host:5000/a:1|cat|x|", ""},
		{tiny, msg.CommandInfo{Value: "cat", Arguments: []string{"x"}}, "exec|docker://tiny|cat|x|", ""},
		{tiny, msg.CommandInfo{Value: "/bin/cat", Arguments: []string{"cat", "x"}}, "exec|docker://tiny|/bin/cat|x|", ""},
		{tiny, msg.CommandInfo{Shell: true}, "run|docker://tiny|", ""},
		{tiny, msg.CommandInfo{Arguments: []string{"-x", "y"}}, "run|docker://tiny|-x|y|", ""},
		{docker(`"--fakeroot"`), msg.CommandInfo{}, "run|docker://--fakeroot|", ""},
		{docker(`"/a,b:c.sif"`), msg.CommandInfo{}, "run|/a,b:c.sif|", ""},
		{docker(`"oras://host/a"`), msg.CommandInfo{}, "run|oras://host/a|", ""},
		{docker(`"a","network":"BRIDGE"`), line, "", `docker.network "BRIDGE"`},
		{docker(`"a","privileged":true`), line, "", "docker.privileged true"},
		{docker(`"a","parameters":[{"key":"k","value":"password"}]`), line, "", "docker.parameters"},
		{`{"mesos":{"image":{"docker":{"config":{"value":{"data":"password"}}}}}}`, line, "", "with mesos.image.docker.config, but"},
		{docker(`"instance://password"`), line, "", "with docker.image, but"},
		{docker(`"a","port_mappings":[{"host_port":1,"container_port":2}]`), line, "", "docker.port_mappings"},
		{`{"type":"DOCKER","docker":{"image":"a"},"volumes":[{"container_path":"/a","mode":"RW"}]}`, line, "", "with volumes"},
		{`{"type":"MESOS","mesos":{"image":{"type":"APPC"}}}`, line, "", "mesos.image.type"},
		{`{"docker":{"image":"a"},"mesos":{"image":{"docker":{"name":"b"}}}}`, line, "", "only one"},
		{docker(`""`), line, "", "not the name of an image"},
		{docker(`"instance://a"`), line, "", "not the name of an image"},
		{`{"type":"DOCKER"}`, line, "", "names no image"},
		{`{"docker":1}`, line, "", "docker: "},
	} {
		id := msg.TaskID(fmt.Sprint(i))
		c.launch(msg.TaskInfo{ID: id, Command: &x.command, Container: msg.Opaque(x.container)})
		if x.told != "" {
			last := c.until(id, msg.TaskFailed)
			require.Contains(t, last.Message, x.told)
			require.NotContains(t, last.Message, "password")
			require.Equal(t, msg.ReasonContainerLaunchFailed, last.Reason)
			continue
		}
		c.until(id, msg.TaskFinished)
		files, _ := filepath.Glob(filepath.Join(c.work, "frameworks/*/executors", string(id), "runs/*/stdout"))
		out, err := os.ReadFile(files[0])
		require.NoError(t, err)
		require.Equal(t, x.out, string(out))
	}
}

// Apptainer misreads a temporary directory with a colon or a comma, which the id of a task may have.
func TestTemporaryFilesOfAnImage(t *testing.T) {
	links := t.TempDir()
	c := start(t, standIn(t, `cd "$APPTAINER_TMPDIR" && : >big && echo "$APPTAINER_TMPDIR" && pwd -P; echo "FATAL:   no room" >&2; exit 255`))
	t.Setenv("TMPDIR", links)
	task := shell("a:b,c", "true")
	task.Container = tiny
	c.launch(task)
	require.Equal(t, "Command exited with status 255: Apptainer: no room", c.until(task.ID, msg.TaskFailed).Message)
	named, target, _ := strings.Cut(strings.TrimSpace(c.file("stdout")), "\n")
	require.NotRegexp(t, "[:,]", named)
	require.Contains(t, target, "/a:b,c/runs/")
	require.NoDirExists(t, target)
	left, err := os.ReadDir(links)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestChecksAndExecutorsInAnImage(t *testing.T) {
	o := standIn(t, `for last; do :; done; IN=image exec sh -c "$last"`)
	c, task := start(t, o), shell("checked", "exec sleep 300")
	task.Container, task.Check = tiny, &msg.CheckInfo{Command: &msg.CommandInfo{Shell: true, Value: `test "$IN" = image && exit 7`}, Delay: time.Nanosecond}
	c.launch(task)
	status := c.until(task.ID, msg.TaskRunning)
	for status.Check.ExitCode == nil {
		status = c.until(task.ID, msg.TaskRunning)
	}
	require.Equal(t, 7, *status.Check.ExitCode)

	o.ExecutorEnv = func(agent.Start) []msg.EnvVar { return nil }
	l, exit := process.New(inproc.NewLive(inproc.Config{}), o), make(chan host.Exit, 1)
	defer l.Close()
	executor := msg.ExecutorInfo{ID: "e", Command: task.Check.Command, Container: tiny}
	require.NoError(t, l.Start(agent.Start{Container: "c", Directory: t.TempDir(), Executor: executor}, func(e host.Exit) { exit <- e }))
	require.Equal(t, 7<<8, (<-exit).Status)
}

// The program that serves the image's files must still run while the command saves its state.
func TestHelpersOfApptainerGetNoSIGTERM(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has Apptainer")
	}
	c := start(t, standIn(t, `ln -s /bin/sh squashfuse_ll; mkfifo ask
		./squashfuse_ll -c 'exec 3<>ask; echo $$ >helper; read line <&3; exit 9' &
		trap 'echo 1<>ask; wait $!; echo $? >status; exit' TERM; echo $$ >command; wait`))
	task := shell("t", "true")
	task.Container = tiny
	c.launch(task)
	c.pid("helper")
	c.pid("command")
	require.NoError(t, c.driver.Kill(task.ID, "", msg.KillPolicy{Grace: time.Minute}))
	c.until(task.ID, msg.TaskKilled)
	require.Equal(t, "9\n", c.file("status"))
}
