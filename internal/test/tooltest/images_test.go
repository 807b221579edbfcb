//go:build linux

package tooltest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// imageLab has one agent with Apptainer. Its user is nobody, who has the tiny image in the file $SIF, and in the registry $REGISTRY.
type imageLab struct {
	*lab
	flags []string // of the agent
	agent daemon
	stuck <-chan struct{}
}

const nobody = 65534

func startImageLab(t *testing.T) *imageLab {
	apptainer := conda(t, "apptainer", "apptainer")
	require.Zero(t, os.Geteuid(), "the agent must be root to run tasks as another user")
	l := &imageLab{lab: startLab(t, "--insecure"), flags: []string{"--switch-user", "--apptainer", apptainer + "/apptainer --unsquash --no-https"}} // FUSE is often closed
	l.agent = l.addAgent("agent", l.flags...)
	require.NoError(t, os.Chown(l.dir, nobody, nobody))
	registry, stuck := startRegistry(t)
	l.user, l.stuck = &syscall.Credential{Uid: nobody, Gid: nobody}, stuck
	l.env = append(l.env, "REGISTRY="+registry, "SIF="+l.dir+"/tiny.sif", "APPTAINER_CACHEDIR="+l.dir+"/cache") // nobody has no home
	t.Log(l.sh(`PATH=` + apptainer + `:$PATH; apptainer --version; apptainer -s build --disable-cache --no-https $SIF docker://$REGISTRY/tiny:1`))
	return l
}

// sub returns the lab for a subtest.
func (l *imageLab) sub(t *testing.T) *lab {
	own := *l.lab
	own.t = t
	return &own
}

// requireNoTraces checks that no task has left temporary files in its sandbox.
func (l *imageLab) requireNoTraces(t *testing.T) {
	left, err := filepath.Glob(l.top + "/agent/frameworks/*/executors/*/runs/*/.proffer-image")
	require.NoError(t, err)
	require.Empty(t, left)
}

// .ci/host-checks tests limits in an image, because they need cgroups v2.
func TestImages(t *testing.T) {
	images := startImageLab(t)
	images.sh("proffer volume create " + images.agent.name + " dev data 10")
	for _, c := range []struct{ name, script, want string }{
		{"agents", `proffer agents | grep -c 'proffer/images.apptainer'`, "1"},
		{"file and user", `proffer run --image tiny.sif -- sh -c 'cat /etc/image; id -u'`, "tiny\n65534"},
		{"registry and cache", `proffer run --env APPTAINER_CACHEDIR --image docker://$REGISTRY/tiny:1 -- cat /etc/image; ls cache`, "tiny\ncache"},
		{"output and status", `proffer run --image $SIF -- sh -c 'echo out; echo err >&2; exit 7' 2>told || echo $?; grep -v '^proffer run: ' told`, "out\n7\nerr"},
		{"signal", `proffer run --image $SIF -- sh -c 'kill -9 $$' || echo $?`, "137"},
		{"variables", `proffer run --image $SIF --ports 1 --env COLOR='$(id) "a",b' --env a.b=c --env UID=5 --env HOME=/my/home -- env |
			sed 's/^PORT0=[0-9]*$/PORT0/; s|/image:.*|/image|' | grep -E '^(COLOR|SIZE|a\.b|PORT0|PATH|HOME|USER)\b' | sort`,
			"COLOR=$(id) \"a\",b\nHOME=/my/home\nPATH=/bin:/of/image\nPORT0\nSIZE=of-image\nUSER=nobody\na.b=c"},
		{"env-all", `SIZE=mine proffer run --here --env-all --image $SIF -- sh -c 'echo $SIZE $PATH' | sed "s|$PATH|PATH|"`, "mine PATH"},
		{"arguments", `proffer run --image $SIF -- echo '$(id)' '"' --nv ''`, `$(id) " --nv `},
		{"here", `umask 027; proffer run --here --image $SIF -- sh -c 'echo made >made; umask'; cat made; stat -c %u made`, "0027\nmade\n65534"},
		{"script", `echo 'cat /etc/image; echo "$1"' | proffer run --image $SIF --script - -- one`, "tiny\none"},
		{"volume", `proffer run --role dev --volume data --image $SIF -- sh -c 'echo kept >data/file'; proffer run --role dev --volume data -- cat data/file`, "kept"},
		{"network", `test "$(proffer run --ports 1 --image $SIF -- busybox readlink /proc/self/ns/net)" = "$(readlink /proc/self/ns/net)"`, ""},
		{"control group", `test "$(proffer run --image $SIF -- cat /proc/self/cgroup)" = "$(proffer run -- cat /proc/self/cgroup)"`, ""},
		{"nothing else is seen", `other=$(proffer run -- sh -c 'echo $MESOS_SANDBOX'); top=$(dirname $PWD); test -d $other
			for flags in "" --here; do for dir in $PWD $top $top/agent /tmp; do cd $dir
				proffer run $flags --role dev --volume data --image $SIF -- sh -ec "test ! -e $other -a ! -e $top/agent/checkpoint; cd \$MESOS_SANDBOX; touch data/x y"
				test -n "$flags" || break
			done; done`, ""},
		{"names are data", `dir=$'a,b:c "d\\\n'; mkdir "$dir"; cd "$dir"; cp $SIF ./-x,y:ro.sif; proffer run --here --image=-x,y:ro.sif -- ls`, "-x,y:ro.sif"},
		{"missing file", `id=$(proffer submit --image /no/such.sif -- true); proffer wait $id 2>&1 | grep -c 'Apptainer: .*/no/such.sif'`, "1"},
		{"missing in the registry", `proffer run --env APPTAINER_CACHEDIR --image docker://$REGISTRY/none:1 -- true 2>&1 | grep -c 'TASK_FAILED.*Apptainer: .*no such image here'`, "1"},
		{"time and grace", `proffer run --time 15s --grace 1m --image $SIF -- sh -c 'trap "echo term" TERM; sleep 600 & wait; sleep 4; cat /etc/image' || echo $?`, "term\ntiny\n1"},
		{"own signal", `id=$(proffer submit --here --signal USR1 --grace 10m --image $SIF -- \
				sh -c 'trap "kill -0 \$! && echo child lives; exit" USR1
				sleep 600 & touch trapped; wait'); until test -e trapped; do sleep 0.1; done
			proffer kill $id >/dev/null; proffer logs -f $id || true`, "child lives"},
		{"stdin", `echo in | proffer run --stdin --image $SIF -- cat - /etc/image`, "in\ntiny"},
		{"pty", `script -qec "proffer run --pty --image $SIF -- sh -ic 'test -t 0 && echo \$- >/dev/tty'" /dev/null \
			< <(sleep 600 2>&1 & echo $! >pid) |
			grep -c '^[a-z]*m'; kill $(cat pid); rm pid`, "1"},
		{"home below /tmp", `home=$(mktemp -d -p /tmp); trap 'rm -r $home' EXIT; mkdir $home/project; cd $home/project
			HOME=$home TMPDIR=$home/none LD_LIBRARY_PATH=/own proffer run --here --env-all --image $SIF -- sh -c 'touch ~/a b; env' |
			grep -e =/own -e /none || ls`, "b"},
		{"kill", `id=$(proffer submit --here --grace 0s --image $SIF -- sh -c 'trap "" TERM; echo $$ >pid; sleep 600')
			until test -s pid; do sleep 0.1; done; proffer kill $id >/dev/null; proffer wait $id || echo failed; test ! -e /proc/$(cat pid)`, "failed"},
	} {
		t.Run(c.name, func(t *testing.T) { require.Equal(t, c.want, images.sub(t).sh(c.script)) })
	}
	t.Run("kill during a pull", func(t *testing.T) {
		l := images.sub(t)
		const temporary = `find /tmp /var/tmp -maxdepth 1 -user nobody | sort`
		before := l.sh(temporary)
		id := l.sh(`proffer submit --grace 0s --env APPTAINER_CACHEDIR=$PWD/cache2 --image docker://$REGISTRY/stuck:1 -- true`)
		select {
		case <-images.stuck:
		case <-time.After(patience):
			t.Fatal("the pull does not begin")
		}
		l.sh("proffer kill " + id + "; ! proffer wait " + id)
		require.Equal(t, before, l.sh(temporary))
	})
	images.requireNoTraces(t)

	// The agent loses Apptainer in an upgrade, and gains it in the next one.
	l, id := images.lab, images.agent.name
	running := l.sh(`proffer submit --here --image $SIF -- sh -c 'touch began; until test -e end; do sleep 0.1; done; cat /etc/image'`)
	l.await("test -e began")
	restart := func(flags ...string) {
		require.NoError(t, images.agent.Process.Signal(syscall.SIGUSR2))
		require.NoError(t, images.agent.Wait())
		images.agent = l.addAgent("agent", flags...)
		require.Equal(t, id, images.agent.name)
	}
	restart("--switch-user", "--apptainer=")
	waiting := l.sh(`proffer submit --image $SIF -- true`)
	l.await("proffer why " + waiting + " | grep 'no agent runs images'")
	restart(images.flags...)
	require.Equal(t, "tiny", l.sh(fmt.Sprintf("touch end; proffer wait %s; proffer wait %s; proffer logs %[2]s", waiting, running)))
	images.requireNoTraces(t)
	t.Log("a command has outlived two restarts of its agent")

	l.addAgent("second", images.flags...)
	require.Equal(t, "0 of 2 tiny\n1 of 2 tiny",
		l.sh(`proffer run --nodes 2 --image $SIF -- sh -c 'echo $PROFFER_RANK of $PROFFER_NODES $(cat /etc/image)' | grep -o '. of .*' | sort`))
	t.Log("both members of a gang have run in the image")
}

// oneTask is a framework that launches a task, and waits for its end.
type oneTask struct {
	framework.NopScheduler
	task *msg.TaskInfo
	last msg.TaskStatus
}

func (s *oneTask) ResourceOffers(d framework.Driver, offers []msg.Offer) {
	if t := s.task; t != nil {
		s.task, t.Agent, t.Resources = nil, offers[0].Agent, resource.MustParse("cpus:1;mem:256")
		_ = framework.Answer(d, framework.Reply{Operations: []msg.Operation{msg.Launch(*t)}, RefuseFor: offer.NoRefusal}, offers[0])
	}
}

func (s *oneTask) StatusUpdate(d framework.Driver, status msg.TaskStatus) {
	if s.last = status; status.State.Terminal() {
		d.Stop(false)
	}
}

func TestImagesOfFrameworks(t *testing.T) {
	l := startImageLab(t)
	name := l.sh("echo $REGISTRY/tiny:1")
	docker := func(more string) string { return fmt.Sprintf(`{"type":"DOCKER","docker":{"image":%q%s}}`, name, more) }
	for i, c := range []struct {
		container string
		command   msg.CommandInfo
		out, told string
	}{
		{docker(`,"network":"HOST","privileged":false`), msg.CommandInfo{Shell: true, Value: "cat /etc/image"}, "tiny\n", ""},
		{docker(""), msg.CommandInfo{}, "entry default\n", ""},
		{docker(""), msg.CommandInfo{Arguments: []string{"$(id)", "a  b"}}, "entry $(id) a  b\n", ""},
		{fmt.Sprintf(`{"type":"MESOS","mesos":{"image":{"type":"DOCKER","docker":{"name":%q}}}}`, name),
			msg.CommandInfo{Value: "cat", Arguments: []string{"cat", "/etc/image"}}, "tiny\n", ""},
		{docker(`,"network":"BRIDGE"`), msg.CommandInfo{}, "", "docker.network"},
		{docker(`,"privileged":true`), msg.CommandInfo{}, "", "docker.privileged"},
		{docker(`,"parameters":[{"key":"k","value":"v"}]`), msg.CommandInfo{}, "", "docker.parameters"},
	} {
		id := fmt.Sprintf("job:%d,x", i) // as Chronos has them
		c.command.Env = []msg.EnvVar{{Name: "APPTAINER_CACHEDIR", Value: l.dir + "/cache"}}
		s := &oneTask{task: &msg.TaskInfo{ID: msg.TaskID(id), Name: "image", Command: &c.command, Container: msg.Opaque(c.container)}}
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		err := host.RunScheduler(ctx, &mesosv1.Client{URL: l.url, Protobuf: i%2 == 0}, msg.FrameworkInfo{Name: "images", User: "nobody", Roles: []role.Name{"dev"}}, s)
		cancel()
		require.NoError(t, err)
		require.Equal(t, c.told == "", s.last.State == msg.TaskFinished, s.last.Message)
		require.Contains(t, s.last.Message, c.told)
		if c.told == "" {
			files, _ := filepath.Glob(l.top + "/agent/frameworks/*/executors/" + id + "/runs/*/stdout")
			require.NotEmpty(t, files)
			out, err := os.ReadFile(files[0])
			require.NoError(t, err)
			require.Equal(t, c.out, string(out))
		}
		t.Log(s.last.State, strings.ReplaceAll(c.container, name, "tiny"))
	}
	l.requireNoTraces(t)
}
