//go:build linux

package command

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/framework/replicas"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// connect returns a client for a login file, such as lab/users/ops.
func connect(file string) (*mesosv1.Client, error) {
	login, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	authority := x509.NewCertPool()
	if !authority.AppendCertsFromPEM(login) {
		return nil, fmt.Errorf("%s has no certificate", file)
	}

	settings := map[string]string{}
	for line := range strings.Lines(string(login)) {
		name, value, _ := strings.Cut(line, "=")
		settings[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}

	https := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authority}}}
	return &mesosv1.Client{URL: settings["master"], User: settings["user"], Password: settings["password"], HTTP: https}, nil
}

func runService(ctx context.Context, client *mesosv1.Client, service *replicas.Scheduler) error {
	info := service.Framework()
	info.Principal = client.User // reservations and volumes must name it
	return host.RunScheduler(ctx, client, info, service)
}

// The Example that docs/cluster/security.md links to cannot run without a cluster, so this file tests a copy of its functions.
func TestLoginExampleHasTheTestedCode(t *testing.T) {
	functions := regexp.MustCompile(`(?ms)^func (connect|runService)\(.*?^}`)
	codeOf := func(file string) []string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return functions.FindAllString(string(text), -1)
	}

	tested := codeOf("connect_test.go")
	require.Len(t, tested, 2)
	require.Equal(t, tested, codeOf("../../offer/framework/replicas/example_login_test.go"))
}

// The code of that Example connects to a cluster of proffer init. Only an admin gets a volume, and only with a principal.
func TestGoProgramConnectsWithALoginFile(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	users := startInitializedCluster(t)

	withoutPrincipal := func(ctx context.Context, client *mesosv1.Client, service *replicas.Scheduler) error {
		return host.RunScheduler(ctx, client, service.Framework(), service)
	}
	require.Contains(t, whyNoVolume(t, users+"ops", withoutPrincipal), `set FrameworkInfo.Principal to "ops"`)
	require.Contains(t, whyNoVolume(t, users+"ann", runService), "only an admin")
	require.Empty(t, whyNoVolume(t, users+"ops", runService))
}

// startInitializedCluster starts a master and an agent with the files of proffer init. It returns the directory of the login files.
func startInitializedCluster(t *testing.T) string {
	dir, s := t.TempDir(), submitter{t, nil}
	address := freePort(t, rand.New(rand.NewPCG(rand.Uint64(), 0)))
	s.do("init " + dir + "/lab --master " + address + " --agents 127.0.0.1:1 --admin ops")
	s.do("user add " + dir + "/lab ann --role db")

	etc := dir + "/lab/machines/127.0.0.1/"
	master, _ := startProffer(t, "master", "--listen", address, "--registry", dir+"/registry", "--admins", "ops",
		"--credentials", etc+"master-users", "--tls-cert", etc+"master.pem", "--tls-key", etc+"master-key.pem")
	agent, _ := startProffer(t, "agent", "--master", "https://"+address, "--tls-ca", etc+"ca.pem", "--master-credentials", etc+"agent-password",
		"--listen", "127.0.0.1:0", "--work-dir", dir+"/agent", "--limits=false", "--resources", "cpus:4;mem:1024;disk:100")

	hasJoined := func() bool { return strings.Contains(agent.errs.String(), "joined the master") }
	require.Eventually(t, hasJoined, time.Minute, 10*time.Millisecond, "%s", &agent.errs)
	t.Cleanup(func() {
		agent.finish(t)
		master.finish(t)
	})
	return dir + "/lab/users/"
}

// whyNoVolume runs a service until it has its volume, or the master refuses that. It launches no command, which would need a Unix user.
func whyNoVolume(t *testing.T, login string, run func(context.Context, *mesosv1.Client, *replicas.Scheduler) error) (why string) {
	client, err := connect(login)
	require.NoError(t, err)

	var hasVolume atomic.Bool
	task := func(replicas.Replica) msg.TaskInfo {
		hasVolume.Store(true)
		return msg.TaskInfo{}
	}
	save := func([]byte) error { return nil }
	cfg := replicas.Config{Name: "db", Role: "db", Count: 1, Needs: resource.MustParse("cpus:1;mem:64"), VolumeMiB: 10, Task: task, Save: save}
	service, err := replicas.New(cfg, nil)
	require.NoError(t, err)

	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	running.Go(func() { _ = run(ctx, client, service) }) // a failure shows as a service without a volume

	require.Eventually(t, func() bool {
		why = service.Status().Replicas[0].Why
		return hasVolume.Load() || strings.Contains(why, "OPERATION_ERROR")
	}, time.Minute, 10*time.Millisecond)

	if hasVolume.Load() {
		return ""
	}
	return why
}
