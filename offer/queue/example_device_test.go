package queue_test

import (
	"fmt"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/resource"
)

func ExampleQueue_SetDeviceActive() {
	q, err := queue.New(queue.Config{})
	check(err)
	check(q.AddAgent(0, offer.AgentSpec{ID: "box", Total: resource.MustParse("gpus:4")}))
	check(q.SetDeviceActive(0, "box", 1, false)) // it reports memory errors
	check(q.Submit(0, queue.Job{ID: "train", Role: "ml", Needs: resource.MustParse("gpus:3")}))
	var out queue.Batch
	q.Poll(0, &out)
	fmt.Println(out.Start[0].Devices)
	// Output: [[0 2 3]]
}
