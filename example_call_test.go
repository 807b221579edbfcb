package proffer_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/queue"
)

const sendInvoice proffer.Func[int, string] = "send-invoice"

func invoice(ctx context.Context, euros int) (string, error) {
	call := proffer.CallOf(ctx)
	return fmt.Sprintf("%s: %s pays %d € (attempt %d, request %s)", call.Job, call.Role, euros, call.Attempt, call.Headers["request"]), nil
}

func ExampleCallOf() {
	c, err := proffer.Start(proffer.Config{})
	must(err)
	defer c.Close()

	_, err = c.AddAgent(proffer.Agent{Name: "worker-1", Resources: "cpus:4"}, sendInvoice.Executor(invoice))
	must(err)

	ctx := proffer.WithHeaders(context.Background(), map[string]string{"request": "r-42"})
	fmt.Println(sendInvoice.Do(ctx, c.Jobs(), queue.Job{ID: "order-7", Role: "ann"}, 30))
	// Output:
	// order-7: ann pays 30 € (attempt 1, request r-42) <nil>
}

// A test needs no cluster to try a second attempt.
func ExampleWithCall() {
	call := proffer.Call{Job: "order-7", Role: "ann", Attempt: 2, Headers: map[string]string{"request": "r-42"}}
	fmt.Println(invoice(proffer.WithCall(context.Background(), call), 30))
	// Output:
	// order-7: ann pays 30 € (attempt 2, request r-42) <nil>
}

const ErrNotFound proffer.Error = "not found"

func ExampleError() {
	const resize proffer.Func[int, []byte] = "resize"

	c, err := proffer.Start(proffer.Config{})
	must(err)
	defer c.Close()

	_, err = c.AddAgent(proffer.Agent{Name: "worker-1", Resources: "cpus:4"}, resize.Executor(func(_ context.Context, id int) ([]byte, error) {
		return nil, fmt.Errorf("photo %d: %w", id, ErrNotFound)
	}))
	must(err)

	_, err = resize.Do(context.Background(), c.Jobs(), queue.Job{ID: "thumbnail-7"}, 7)
	fmt.Println(err)
	fmt.Println(errors.Is(err, ErrNotFound), errors.Is(err, proffer.ErrPanic))
	// Output:
	// job "thumbnail-7" ended as TASK_FAILED: photo 7: not found
	// true false
}

func ExampleCluster_SetQuota() {
	ctx := context.Background()
	c, err := proffer.Start(proffer.Config{})
	must(err)
	defer c.Close()

	must(c.SetQuota(ctx, "ann", "cpus:4", "")) // four cpus are kept for ann
	must(c.SetQuota(ctx, "bob", "", "cpus:2")) // bob never gets more than two

	result, err := c.Master().Ask(ctx, "", msg.GetQuota{})
	must(err)
	for _, q := range result.(master.QuotaResult).Configs {
		fmt.Println(q)
	}
	// Output:
	// ann: guarantees cpus:4, limits {}
	// bob: guarantees {}, limits cpus:2
}
