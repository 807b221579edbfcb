package proffer_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/queue"
)

// A worker joins a server over TLS. Usually they are two processes, which read the same secret from their environment.
func ExampleJoin() {
	const square proffer.Func[int, int] = "square"

	secure, err := proffer.SecretTLS(rand.Text())
	if err != nil {
		log.Fatal(err)
	}

	server, err := proffer.Start(proffer.Config{Listen: "127.0.0.1:0", TLS: secure})
	if err != nil {
		log.Fatal(err)
	}
	defer server.Close()

	worker, err := proffer.Join(server.Addr(), secure)
	if err != nil {
		log.Fatal(err)
	}
	defer worker.Close()

	multiply := func(_ context.Context, n int) (int, error) { return n * n, nil }
	if _, err := worker.AddAgent(proffer.Agent{Name: "worker-1"}, square.Executor(multiply)); err != nil {
		log.Fatal(err)
	}

	fmt.Println(square.Do(context.Background(), server.Jobs(), queue.Job{Role: "ann"}, 12))
	// Output: 144 <nil>
}
