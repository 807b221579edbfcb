//go:build unix

package process_test

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/agent/process"
	"github.com/proffer-go/proffer/offer/msg"
)

// Only root can run commands as others.
func TestUser(t *testing.T) {
	me, err := user.Current()
	require.NoError(t, err)
	name := "nobody"
	if me.Uid != "0" {
		name = "root"
	}
	another, err := user.Lookup(name)
	if err != nil {
		t.Skip("this system has no other user: ", err)
	}
	c := start(t, process.Options{})
	mine, other := shell("mine", "id -u"), shell("other", "id -u > out; id -G >> out")
	mine.Command.User, other.Command.User = me.Username, name
	c.launch(mine)
	c.until("mine", msg.TaskFinished)
	require.Equal(t, me.Uid+"\n", c.file("stdout"))
	c.launch(other)
	if name == "root" {
		require.Contains(t, c.until("other", msg.TaskFailed).Message, "must be root")
		return
	}
	c.until("other", msg.TaskFinished)
	ids := strings.Fields(c.file("out"))
	require.Equal(t, another.Uid, ids[0])
	require.NotContains(t, ids[1:], me.Gid)
}

// With SwitchUser a command runs as its framework's user unless it names another, and nobody else can read its sandbox.
func TestSwitchUser(t *testing.T) {
	if os.Geteuid() != 0 {
		c := startFor(t, process.Options{SwitchUser: true}, "nobody-knows")
		c.launch(shell("mine", "true"))
		c.until("mine", msg.TaskFinished)
		t.Skip("the rest needs root")
	}
	for _, name := range []string{"nobody", "daemon"} {
		if _, err := user.Lookup(name); err != nil {
			t.Skip("this system lacks a user: ", err)
		}
	}
	o := process.Options{SwitchUser: true}
	c := startFor(t, o, "nobody")
	own, named, root := shell("own", "id -un > own; id -G nobody > want; id -G > got; stat -c '%U %a' . stdout"), shell("named", "id -un > named"), shell("root", "id -un > root")
	named.Command.User, root.Command.User = "daemon", "root"
	for _, i := range []msg.TaskInfo{own, named, root} {
		c.launch(i)
		c.until(i.ID, msg.TaskFinished)
	}
	require.Equal(t, "nobody\n", c.file("own"))
	require.Equal(t, "daemon\n", c.file("named"))
	require.Equal(t, "root\n", c.file("root"))
	require.Equal(t, c.file("want"), c.file("got"), "the user's groups, and no other")
	sandbox, err := filepath.Glob(filepath.Join(c.work, "frameworks/*/executors/own/runs/*"))
	require.NoError(t, err)
	out, err := os.ReadFile(filepath.Join(sandbox[0], "stdout"))
	require.NoError(t, err)
	require.Equal(t, "nobody 700\nnobody 644\n", string(out))

	dir := t.TempDir()
	require.NoError(t, os.Chmod(filepath.Dir(dir), 0o755))
	nobody, err := user.Lookup("nobody")
	require.NoError(t, err)
	uid, err := strconv.Atoi(nobody.Uid)
	require.NoError(t, err)
	for name, owner := range map[string]int{"theirs": uid, "secret": 0} {
		file := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(file, []byte(name), 0o600))
		require.NoError(t, os.Chown(file, owner, 0))
	}
	theirs, secret := shell("theirs", "cat theirs > fetched"), shell("secret", "true")
	theirs.Command.URIs, secret.Command.URIs = []msg.URI{{Value: filepath.Join(dir, "theirs")}}, []msg.URI{{Value: "file://" + filepath.Join(dir, "secret")}}
	c.launch(theirs)
	c.until("theirs", msg.TaskFinished)
	require.Equal(t, "theirs", c.file("fetched"))
	c.launch(secret)
	require.Contains(t, c.until("secret", msg.TaskFailed).Message, "the user of the command cannot read it")

	number, check := shell("number", "true"), shell("check", "true")
	number.Command.User = "0"
	check.HealthCheck = &msg.HealthCheckInfo{CheckInfo: msg.CheckInfo{Command: &msg.CommandInfo{Value: "true", User: "root"}}}
	for i, want := range map[*msg.TaskInfo]string{
		&number: `its user "0" is called "root" here; use that name`,
		&check:  `a check names the user "root", and the task runs as "nobody"`,
	} {
		c.launch(*i)
		require.Contains(t, c.until(i.ID, msg.TaskFailed).Message, want)
	}
	for name, want := range map[string]string{
		"":             "neither it nor its framework names a user",
		"nobody-knows": `its user "nobody-knows" is not known here; create that user`,
	} {
		c := startFor(t, o, name)
		c.launch(shell("t", "true"))
		require.Contains(t, c.until("t", msg.TaskFailed).Message, want)
	}
}

func TestCommandKnowsItsUser(t *testing.T) {
	me, err := user.Current()
	require.NoError(t, err)
	c := start(t, process.Options{})
	c.launch(shell("t", "echo $USER $LOGNAME"))
	c.until("t", msg.TaskFinished)
	require.Equal(t, me.Username+" "+me.Username+"\n", c.file("stdout"))
}
