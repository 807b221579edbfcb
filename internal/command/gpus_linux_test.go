package command

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/test/long"
)

// startWithDriver starts an agent that sees the directory driver as /proc/driver. It returns its id.
func startWithDriver(t *testing.T, driver string, env []string, args ...string) (*exec.Cmd, string) {
	imitate := []string{"-Urm", "sh", "-c", `mount --bind "$0" /proc/driver && exec "$@"`, driver}
	if exec.Command("unshare", append(imitate, "true")...).Run() != nil {
		t.Skip("it needs user namespaces")
	}
	var log sharedBuffer
	agent := exec.Command("unshare", append(append(imitate, os.Args[0], "agent", "--listen", "127.0.0.1:0", "--limits=false"), args...)...)
	agent.Env, agent.Stderr = append(env, asProffer+"=1", "PATH="+os.Getenv("PATH")), &log
	out, err := agent.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, agent.Start())
	t.Cleanup(func() { _ = agent.Process.Signal(syscall.SIGTERM); _ = agent.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err, &log)
	return agent, strings.Fields(line)[1]
}

// docs/cluster/gpus.md: while all cards are busy, an operator leaves one out, and the agent learns their model. All commands go on.
func TestLeaveOutACard(t *testing.T) {
	long.OrRace(t)
	t.Parallel()
	driver := t.TempDir()
	for i := range 3 {
		dir := filepath.Join(driver, fmt.Sprintf("nvidia/gpus/0000:0%d:00.0", i))
		require.NoError(t, os.MkdirAll(dir, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "information"), []byte("Model: \t\t NVIDIA A100-SXM4-80GB\n"), 0o600))
	}
	master, words := startDaemon(t, "master", "--registry", t.TempDir())
	t.Cleanup(func() { master.finish(t) })
	s, flags := submitter{t, []string{"--master", words[1]}}, []string{"--master", words[1], "--work-dir", t.TempDir(), "--resources"}
	agent, id := startWithDriver(t, driver, nil, append(flags, "cpus:4;mem:1024;disk:10;gpus:3")...)
	var runs []string
	for i := range 3 {
		runs = append(runs, s.do("submit --gpus 1 --env CUDA_DEVICE_ORDER=FASTEST_FIRST",
			"echo $CUDA_DEVICE_ORDER $CUDA_VISIBLE_DEVICES; exec sleep 300"))
		s.await("logs "+runs[i], fmt.Sprint("PCI_BUS_ID ", i))
	}
	require.NoError(t, agent.Process.Signal(syscall.SIGUSR2))
	require.NoError(t, agent.Wait())

	_, again := startWithDriver(t, driver, []string{"CUDA_VISIBLE_DEVICES=2,1"},
		append(flags, "cpus:4;mem:1024;disk:10", "--detect", "gpus")...)
	require.Equal(t, id, again)
	next := s.do("submit --gpus 1 --on gpu=a100", "echo $CUDA_VISIBLE_DEVICES")
	for _, run := range runs[:2] {
		require.Contains(t, s.do("ps "+run), "running")
		s.do("kill " + run)
	}
	require.Equal(t, "1", s.do("logs -f "+next))
	require.Contains(t, s.do("ps "+runs[2]), "running")
}

func TestHealthCheckOfTheManual(t *testing.T) {
	t.Parallel()
	script := blocksOfManual(t, "cluster/gpus.md", "A broken card")[0]

	const selectsNoMIG = `case $1 in *MIG-*) echo No devices were found; exit 6; esac; `
	for _, x := range []struct {
		visible, answer string
		healthy         bool
	}{
		{"0,2", `[ $1 = --id=0,2 ] && echo 0, 41`, true},
		{"0,2", "echo GPU is lost; exit 15", false},
		{"0,2", "echo '0, [Unknown Error]'", false},
		{"0,2", "echo '2, [GPU requires reset]'", false},
		{"", "echo 0, 41; echo '1, [GPU is lost]'", false},
		{"0,MIG-1a2b", selectsNoMIG + "echo 0, 41", true},
		{"MIG-1a2b", selectsNoMIG + "echo '0, [GPU requires reset]'", false},
	} {
		check := exec.Command("sh", "-c", `printf '#!/bin/sh\n%s\n' "$0" >nvidia-smi; chmod +x nvidia-smi; PATH=.:$PATH; `+script, x.answer)
		check.Dir, check.Env = t.TempDir(), append(os.Environ(), "CUDA_VISIBLE_DEVICES="+x.visible)

		out, err := check.Output()
		require.Equal(t, x.healthy, err == nil, x.answer)
		require.Equal(t, x.healthy, len(out) == 0, x.answer)
	}
}
