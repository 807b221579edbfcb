// On Windows, volumes need Developer Mode, and an Example cannot skip itself.

//go:build !windows

package proffer_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/transport/host"
)

const produce, consume proffer.Func[string, string] = "produce", "consume"

func write(ctx context.Context, text string) (string, error) {
	sandbox, err := host.Sandbox(ctx)
	if err != nil {
		return "", err
	}
	return "", os.WriteFile(filepath.Join(sandbox, "data", "answer"), []byte(text), 0o600)
}

func read(ctx context.Context, name string) (string, error) {
	sandbox, err := host.Sandbox(ctx)
	if err != nil {
		return "", err
	}
	text, err := os.ReadFile(filepath.Join(sandbox, "data", name))
	return string(text), err
}

// One job writes a file into a shared volume, and another one reads it.
func Example_sharedVolume() {
	dir, err := os.MkdirTemp("", "agent")
	check(err)
	defer os.RemoveAll(dir)

	c, err := proffer.Start(proffer.Config{})
	check(err)
	defer c.Close()

	machine := proffer.Agent{Name: "agent-1", Resources: "cpus:4;mem:1024;disk:1024", Dir: dir}
	_, err = c.AddAgent(machine, produce.Executor(write), consume.Executor(read))
	check(err)

	ctx := context.Background()
	check(c.CreateVolume(ctx, "agent-1", "pipe", "data", 100)) // 100 MiB for the role pipe

	job := queue.Job{Role: "pipe", Needs: resource.MustParse("cpus:1;mem:128").Add(batch.Volume("data"))}
	_, err = produce.Do(ctx, c.Jobs(), job, "42")
	check(err)
	answer, err := consume.Do(ctx, c.Jobs(), job, "answer")
	check(err)
	fmt.Println("the consumer reads", answer)

	check(c.DestroyVolume(ctx, "agent-1", "pipe", "data"))
	// Output:
	// the consumer reads 42
}
