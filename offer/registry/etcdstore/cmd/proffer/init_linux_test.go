package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/setup"
	"github.com/proffer-go/proffer/internal/protocol/ticket"
	"github.com/proffer-go/proffer/internal/test/long"
)

// lab is a cluster that runs from the files of proffer init. Machine n is 127.0.0.n; the first three are masters, the others agents.
type lab struct {
	*testing.T
	dir            string
	port, etcdPort string
	daemons        map[int]*program
}

func newLab(t *testing.T) *lab {
	dir, err := os.MkdirTemp("/tmp", "lab-") // a socket's path must be short, and tasks of other users pass through it
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	require.NoError(t, os.Chmod(dir, 0o711))
	free := freeAddresses(t, 2)
	return &lab{t, dir, strings.TrimPrefix(free[0], "127.0.0.1:"), strings.TrimPrefix(free[1], "127.0.0.1:"), map[int]*program{}}
}

func (l *lab) address(n int) string { return fmt.Sprintf("127.0.0.%d:%s", n, l.port) }

func (l *lab) in(path ...any) string { return l.dir + "/" + fmt.Sprint(path...) }

// apply copies the folder of a machine, with other paths for /etc/proffer and /var/lib/proffer. It starts or reloads the daemon.
func (l *lab) apply(n int) {
	etc, daemon := l.in("etc", n), map[bool]string{true: "master", false: "agent"}[n <= 3]
	require.NoError(l, os.MkdirAll(etc, 0o700))
	files, err := filepath.Glob(l.in("lab/machines/127.0.0.", n, "/*"))
	require.NoError(l, err)
	for _, file := range files {
		text := strings.NewReplacer("/etc/proffer", etc, "/var/lib/proffer", l.in("var", n)).Replace(l.read(file))
		require.NoError(l, os.WriteFile(etc+"/part", []byte(text), 0o600))
		require.NoError(l, os.Rename(etc+"/part", filepath.Join(etc, filepath.Base(file))))
	}
	if p := l.daemons[n]; p != nil {
		reloads := strings.Count(p.log.String(), "read the credentials")
		require.NoError(l, p.Process.Signal(syscall.SIGHUP))
		l.await(func() bool { return strings.Count(p.log.String(), "read the credentials") > reloads })
		return
	}
	p := startCommand(l.T, daemon, "--config", etc+"/"+daemon+".conf")
	l.daemons[n] = p
	l.Cleanup(func() {
		if daemon == "agent" && p.Process.Signal(syscall.SIGTERM) == nil { // it ends its tasks
			p.ended <- <-p.ended
		}
		if l.Failed() {
			l.Logf("machine %d:\n%s", n, p.log)
		}
	})
}

// leader returns the machine whose last word about the lead is that it leads.
func (l *lab) leader() (found int) {
	l.await(func() bool {
		for found = 1; found <= 3; found++ {
			if text := l.daemons[found].log.String(); strings.LastIndex(text, "msg=leading") > strings.LastIndex(text, "standby") {
				return true
			}
		}
		return false
	})
	return found
}

func (l *lab) await(done func() bool) {
	l.Helper()
	require.Eventually(l, done, 2*time.Minute, 50*time.Millisecond)
}

func (l *lab) read(file string) string {
	text, err := os.ReadFile(file)
	require.NoError(l, err)
	return string(text)
}

// try runs a command in the home directory of a user, with no variable but HOME. rest is appended to the words of line.
func (l *lab) try(user, line string, rest ...string) (string, error) {
	ctx, cancel := context.WithTimeout(l.Context(), 3*time.Minute)
	defer cancel()
	words := append(strings.Fields(line), rest...)
	c := exec.CommandContext(ctx, os.Args[0])
	c.Env = []string{asProgram + "=1", "GORACE=atexit_sleep_ms=0", "HOME=" + l.in("home-", user)}
	for ; strings.HasPrefix(words[0], "PROFFER_"); words = words[1:] {
		c.Env = append(c.Env, words[0])
	}
	c.Args = append(c.Args, words...)
	if words[0] == "master" { // see TestMain
		if _, err := c.StdinPipe(); err != nil {
			return "", err
		}
	}
	out, err := c.CombinedOutput()
	return string(out), err
}

func (l *lab) may(user, line string, rest ...string) string {
	l.Helper()
	out, err := l.try(user, line, rest...)
	require.NoError(l, err, "%s: %s: %s", user, line, out)
	return out
}

func (l *lab) mayNot(user, line, why string) {
	l.Helper()
	out, err := l.try(user, line)
	assert.Error(l, err, "%s: %s: %s", user, line, out)
	assert.Regexp(l, why, out, "%s: %s", user, line)
}

// handOut gives a user the file, and returns it.
func (l *lab) handOut(user string) setup.Login {
	file := l.in("home-", user, "/.config/proffer/config")
	require.NoError(l, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(l, os.WriteFile(file, []byte(l.read(l.in("lab/users/", user))), 0o600))
	login, err := setup.ReadLogin(file)
	require.NoError(l, err)
	return login
}

// client makes a new connection for each request. It follows the redirects of standbys.
func (l *lab) client(authority string, own ...tls.Certificate) *http.Client {
	cfg := &tls.Config{RootCAs: x509.NewCertPool()}
	cfg.RootCAs.AppendCertsFromPEM([]byte(l.read(l.in("lab/", authority))))
	if own != nil { // whatever authorities the server asks for
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own[0], nil }
	}
	return &http.Client{Transport: &http.Transport{TLSClientConfig: cfg, DisableKeepAlives: true}, Timeout: time.Minute,
		CheckRedirect: func(next *http.Request, earlier []*http.Request) error { next.Header = earlier[0].Header; return nil }}
}

// ask sends "METHOD PATH [BODY]" to a machine: with the password, or else with a ticket.
func (l *lab) ask(who setup.Login, withTicket bool, n int, request string) (status int, text string) {
	l.Helper()
	words := append(strings.SplitN(request, " ", 3), "")
	r, err := http.NewRequestWithContext(l.Context(), words[0], "https://"+l.address(n)+words[1], strings.NewReader(words[2]))
	require.NoError(l, err)
	r.Header.Set("Content-Type", "application/json")
	send := l.client("ca.pem").Do
	if withTicket {
		s := &ticket.Source{Masters: strings.Split(who.Masters, ","), HTTP: l.client("ca.pem"), User: who.User, Password: who.Password}
		send = s.For(l.client("ca.pem")).Do
	} else {
		r.SetBasicAuth(who.User, who.Password)
	}
	answer, err := send(r)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	require.NoError(l, err)
	return answer.StatusCode, string(body)
}

// The routes of a master that read, and those that change the cluster. AGENT and FRAMEWORK stand for ids.
var (
	reads = append(each("GET %s", "/ /state /state-summary /slaves /frameworks /tasks /roles /flags /metrics /metrics/snapshot "+
		"/weights /quota /maintenance/schedule /maintenance/status /version /runs?all /runs/waiting /runs/r1?why "+
		"/usage?by=user&since=2026-01-01&until=2026-01-31 /console/history"),
		each(`POST /api/v1 {"type":"GET_%s"}`, "STATE AGENTS FRAMEWORKS EXECUTORS TASKS OPERATIONS ROLES WEIGHTS QUOTA MASTER")...)
	changes = []string{
		`PUT /weights [{"role":"physics","weight":9}]`,
		`POST /quota {"role":"physics","guarantee":[{"name":"cpus","type":"SCALAR","scalar":{"value":1}}]}`,
		`POST /maintenance/schedule {"windows":[]}`,
		`POST /machine/down [{"hostname":"127.0.0.4"}]`,
		`POST /machine/up [{"hostname":"127.0.0.4"}]`,
		`POST /runs/r1/kill`,
		`POST /api/v1 {"type":"SUBSCRIBE"}`,
		`POST /api/v1 {"type":"TEARDOWN","teardown":{"framework_id":{"value":"FRAMEWORK"}}}`,
		`POST /api/v1 {"type":"DRAIN_AGENT","drain_agent":{"agent_id":{"value":"AGENT"}}}`,
		`POST /api/v1 {"type":"DEACTIVATE_AGENT","deactivate_agent":{"agent_id":{"value":"AGENT"}}}`,
		`POST /api/v1 {"type":"MARK_AGENT_GONE","mark_agent_gone":{"agent_id":{"value":"AGENT"}}}`,
		`GET /runs/r1/commands`,
	}
	agentReads = each("GET %s", "/state /flags /metrics /metrics/snapshot /files/browse?path=/frameworks")
)

func each(format, words string) (all []string) {
	for word := range strings.FieldsSeq(words) {
		all = append(all, fmt.Sprintf(format, word))
	}
	return all
}

// Three masters and two agents run from the files of proffer init. The user who runs commands is nobody, because every machine has that
// Unix user.
func TestClusterOfInit(t *testing.T) {
	long.Only(t, "starts five real daemons")
	l := newLab(t)
	folder := l.in("lab")
	require.Contains(t, l.may("", "init "+folder+" --admin ops,daemon --etcd-port "+l.etcdPort+" --agents "+l.address(4),
		"--master", l.address(1)+","+l.address(2)+","+l.address(3)), "need the build of proffer with etcd")
	require.Contains(t, l.may("", "init "+folder+" --agents "+l.address(5)), "for m in 127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.5;")
	for n := 1; n <= 5; n++ {
		l.apply(n)
	}
	agentID := ""
	for _, n := range []int{5, 4} {
		l.daemons[n].await(t, "https://"+l.address(n))
		agentID = regexp.MustCompile(`agent (\S+-S\d+)`).FindStringSubmatch(l.daemons[n].log.String())[1]
	}
	applyMasters := func() {
		for n := 1; n <= 3; n++ {
			l.daemons[n].await(t, "lead")
			l.apply(n)
		}
	}
	require.Contains(t, l.may("", "user add "+folder+" nobody"), "for m in 127.0.0.1 127.0.0.2 127.0.0.3;", "no agent changes")
	l.may("", "user add "+folder+" ann --role physics")
	require.Regexp(t, `ann +user +\*,physics`, l.may("", "user list "+folder))
	applyMasters()
	ops, nobody, ann := l.handOut("ops"), l.handOut("nobody"), l.handOut("ann")
	l.handOut("daemon")

	// Commands.
	const secret = "TOPSECRET"
	l.may("nobody", "submit --name lasts --cpus 0.1 --env KEY="+secret+" -- sh -c", "echo "+secret+"; exec sleep 600")
	l.await(func() bool { out, _ := l.try("nobody", "logs r1"); return strings.Contains(out, secret) })
	if out := l.may("nobody", "run --cpus 0.1 -- id -un"); os.Geteuid() == 0 {
		require.Regexp(t, "(?m)^nobody$", out)
		l.mayNot("daemon", "run --cpus 0.1 -- true", "system account")
	}
	require.Contains(t, l.may("nobody", "run --cpus 0.1 --stdin -- echo attached"), "attached")
	l.may("ann", "submit --name waits --role physics --cpus 9999 -- true")
	require.Regexp(t, `(?s)lasts .* nobody .*waits .* ann `, l.may("ann", "ps"))
	for _, line := range []string{"ps --all --json", "why r1", "agents", "roles", "usage", "volume list"} {
		require.NotContains(t, l.may("ann", line), secret)
	}
	for _, line := range []string{"logs r1", "kill r1", "retry r1", "submit --role physics/x -- true", "run --role invented -- true"} {
		l.mayNot("ann", line, "owner|only the user|no admin has given")
	}
	for _, line := range []string{"weight physics 2", "quota physics --limit cpus:2", "reserve 127.0.0.5 physics disk:2",
		"unreserve 127.0.0.5 physics disk:2", "volume create 127.0.0.5 physics v 1", "volume destroy 127.0.0.5 physics v --yes"} {
		l.mayNot("ann", line, "only an admin")
		l.may("ops", line)
	}
	l.mayNot("ann", "drain 127.0.0.4", "only an admin")
	require.Contains(t, l.may("ops", "logs r1"), secret)
	require.Contains(t, l.may("ann", "PROFFER_MASTER= run -- /bin/echo alone"), "alone", "a temporary cluster")
	l.may("ann", "ps --master https://"+l.address(2))
	l.mayNot("ann", "PROFFER_MASTER= ps --master https://"+l.address(2), "unknown authority")
	l.mayNot("ann", "PROFFER_CREDENTIALS="+l.in("etc4/agent-password")+" ps", "may only register")
	l.mayNot("", "PROFFER_CREDENTIALS="+l.in("etc4/agent-password")+" master --config "+l.in("etc1/master.conf"),
		"warning: PROFFER_CREDENTIALS")

	// Routes.
	_, row := l.ask(ann, false, 1, "GET /runs/r1")
	frameworkID := regexp.MustCompile(`"framework":"([^"]+)"`).FindStringSubmatch(row)[1]
	ids := strings.NewReplacer(`"AGENT"`, `"`+agentID+`"`, "FRAMEWORK\"", frameworkID+`"`)
	agent := setup.Login{User: "agent@127.0.0.4", Password: strings.Fields(l.read(l.in("etc4/agent-password")))[1]}
	thief := setup.Login{User: "ops", Password: regexp.MustCompile(`user ops (\S+)`).FindStringSubmatch(l.read(l.in("etc1/master-users")))[1]}
	wants := func(want int, who setup.Login, withTicket bool, n int, requests ...string) {
		t.Helper()
		for _, request := range requests {
			status, text := l.ask(who, withTicket, n, ids.Replace(request))
			assert.Equal(t, want, status, "%s at %d: %s: %s", who.User, n, request, text)
			assert.NotContains(t, text, secret, request)
		}
	}
	everything := append(append([]string{"POST " + ticket.Path + " {}", "POST /api/v1/scheduler {}", "POST /runs {}"}, reads...), changes...)
	wants(http.StatusOK, ann, false, l.leader(), reads...)
	wants(http.StatusForbidden, ann, false, 2, changes...)
	wants(http.StatusForbidden, agent, false, 3, everything...)
	wants(http.StatusUnauthorized, thief, false, 1, everything...)
	_, page := l.ask(nobody, false, 1, "GET /runs/r1/commands")
	place := regexp.MustCompile(`127\.0\.0\.([45])`).FindStringSubmatch(page)
	task := regexp.MustCompile(`"task":"([^"]+)"`).FindStringSubmatch(page)[1]
	host, stdout := int(place[1][0]-'0'), "path=/frameworks/"+frameworkID+"/executors/"+task+"/runs/latest/stdout&offset=0"
	files := each("GET /files/%s?"+stdout, "read download output")
	wants(http.StatusOK, ann, true, host, agentReads...)
	wants(http.StatusForbidden, ann, true, host, files...)
	wants(http.StatusUnauthorized, ops, false, host, append(files, agentReads...)...)
	for _, who := range []setup.Login{nobody, ops} {
		_, text := l.ask(who, true, host, files[0])
		require.Contains(t, text, secret)
	}

	// A user is no agent, and neither an agent nor the certificate of a master's HTTPS is a member of etcd.
	require.NoError(t, os.WriteFile(l.in("ann"), []byte("ann "+ann.Password), 0o600))
	impostor := startCommand(t, "agent", "--master", ann.Masters, "--tls-ca", folder+"/ca.pem", "--master-credentials", l.in("ann"),
		"--listen", "127.0.0.1:0", "--work-dir", l.in("impostor"), "--limits=false")
	impostor.await(t, "not the account of an agent")
	impostor.kill()
	for name, accepted := range map[string]bool{"etc2/master-etcd": true, "etc1/master": false, "etc4/agent": false} {
		pair, err := tls.LoadX509KeyPair(l.in(name, ".pem"), l.in(name, "-key.pem"))
		require.NoError(t, err)
		answer, err := l.client("etcd-ca.pem", pair).Get("https://" + net.JoinHostPort("127.0.0.1", l.etcdPort) + "/members")
		if accepted {
			require.NoError(t, err)
			answer.Body.Close()
		} else {
			require.Error(t, err, name)
		}
	}

	// A removal.
	l.may("", "user remove "+folder+" ann")
	applyMasters()
	for n := 1; n <= 3; n++ {
		wants(http.StatusUnauthorized, ann, false, n, everything...)
	}
	_, why := l.ask(ann, true, host, agentReads[0])
	require.Contains(t, why, "no master gives a ticket")
	for _, line := range []string{"ps", "submit -- true", "run -- true", "logs r2", "kill r2"} {
		l.mayNot("ann", line, "401")
	}
	l.may("ops", "kill r2")

	// A renewal, and then a failover that needs the new certificates everywhere.
	expiry := regexp.MustCompile(`(?m)^proffer_certificate_expiry_timestamp_seconds\{file=".*/(master|master-etcd|agent).pem"\} \d+$`)
	expiries := func(n int) []string {
		_, text := l.ask(ops, n > 3, n, "GET /metrics")
		return expiry.FindAllString(text, -1)
	}
	old := [][]string{expiries(1), expiries(4)}
	require.Equal(t, []int{2, 1}, []int{len(old[0]), len(old[1])})
	l.await(func() bool { // an expiry counts whole seconds
		l.may("", "init "+folder+" --renew")
		for n := 1; n <= 5; n++ {
			l.apply(n)
		}
		return expiries(1)[0] != old[0][0] && expiries(1)[1] != old[0][1] && expiries(4)[0] != old[1][0]
	})
	leader := l.daemons[l.leader()]
	require.NoError(t, leader.Process.Signal(syscall.SIGTERM))
	leader.ended <- <-leader.ended
	l.may("nobody", "run --cpus 0.1 --nodes 2 -- true")
	require.Regexp(t, `r1 +lasts +running`, l.may("nobody", "ps"))
	require.Equal(t, secret+"\n", l.may("nobody", "logs r1"))
	l.may("nobody", "kill r1")
}

// The log names an expired certificate of etcd: on its own master, and on the others.
func TestExpiredCertificateOfEtcd(t *testing.T) {
	long.Only(t, "waits for the masters' warnings")
	l := newLab(t)
	var o setup.Options
	for n := 1; n <= 3; n++ {
		a, err := setup.ParseAddress(l.address(n), 0)
		require.NoError(t, err)
		o.Masters, o.Admins = append(o.Masters, a), []string{"ops"}
	}
	_, err := fmt.Sscan(l.etcdPort, &o.EtcdPort)
	require.NoError(t, err)
	for n, now := range []time.Time{time.Now().AddDate(-3, 0, 0), time.Now()} {
		_, err := setup.Init(l.in("lab"), o, now)
		require.NoError(t, err)
		l.apply(n + 1)
	}
	l.daemons[1].await(t, "master-etcd.pem, expired at")
	l.daemons[2].await(t, "the certificate of the etcd member 127.0.0.1 has expired")
}
