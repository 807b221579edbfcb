package proffer_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
)

const shout proffer.Func[string, string] = "shout"

func upper(_ context.Context, text string) (string, error) {
	return strings.ToUpper(text), nil
}

func ExampleStart() {
	c, err := proffer.Start(proffer.Config{})
	must(err)
	defer c.Close()

	_, err = c.AddAgent(proffer.Agent{Name: "worker-1", Resources: "cpus:4"}, shout.Executor(upper))
	must(err)

	fmt.Println(shout.Do(context.Background(), c.Jobs(), queue.Job{Role: "ann"}, "hello"))
	// Output:
	// HELLO <nil>
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
