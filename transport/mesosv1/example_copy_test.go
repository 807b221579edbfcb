package mesosv1_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http/httptest"
	"os"
	"testing/fstest"

	"github.com/proffer-go/proffer/transport/mesosv1"
)

// Print the output of a task.
func ExampleAgentClient_Copy() {
	work, err := os.MkdirTemp("", "agent")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(work)
	_ = os.CopyFS(work, fstest.MapFS{"frameworks/F/executors/greet/runs/C/stdout": {Data: []byte("hello\n")}})
	agent := httptest.NewServer(mesosv1.AgentAPI{Files: mesosv1.Sandboxes{WorkDir: work}})
	defer agent.Close()

	ended := make(chan struct{})
	close(ended) // a scheduler closes it when the task's terminal status arrives
	client := mesosv1.AgentClient{URL: agent.URL}
	err = client.Copy(context.Background(), os.Stdout, "/frameworks/F/executors/greet/runs/latest/stdout", ended)
	if missing, ok := errors.AsType[*mesosv1.MissingError](err); ok {
		fmt.Println("the output is incomplete:", missing)
	} else if err != nil {
		fmt.Println(err)
	}
	// Output: hello
}
