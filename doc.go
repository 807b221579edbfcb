// Package proffer shares machines fairly among programs. It is the two-level scheduling of Apache Mesos as a Go library: use its job
// queue or its allocator in your own scheduler, or run a whole cluster inside a test. Equal inputs give equal decisions, and every "no"
// comes with a reason.
//
// This package has only documentation and examples. Import the packages below it.
//
// # Put fair sharing into your scheduler
//
// Start from [pool.New]. Goroutines call [pool.Pool.Do] with a [queue.Job], and wait until it is their team's turn and a machine has
// room. If your program has its own event loop, use [queue.New]. If it matches work to machines itself, [offer.New] only decides which
// team is offered which resources.
//
// See the [example of a job queue], and the manual's page [The job queue].
//
// # Test a framework against a master
//
// Start from [offertest.New]. It runs a master and agents in your test, in virtual time, and its methods cause faults.
// [offertest.CheckScheduler] plays random faults against your [framework.Scheduler], and prints the fewest that break it. For a
// framework in another language, [mesosv1test.New] serves the HTTP API of Mesos.
//
// See the [example of a test of a framework], and the manual's page [Write and test a framework].
//
// # Test a sharing policy
//
// Start from [github.com/proffer-go/proffer/offer/queue/queuetest.Check]. It plays random jobs on a queue with your weights and quota,
// and prints a short history if a team starves. For the allocator, [offertest.CheckPolicy] runs your [offer.Policy] on random clusters,
// and [offertest.CheckFairness] searches for counterexamples to the properties of dominant-resource fairness.
//
// See the [example of a test of a policy] of the allocator, and the manual's page [Test a policy].
//
// # Which packages you need
//
// Besides the packages above, most programs import only these:
//
//   - [resource] describes what machines have and jobs need: "cpus:4;mem:1024".
//   - [role] names teams and their weights, and [quota] gives them guarantees and limits.
//   - [msg] has the offers, tasks and updates that a framework handles.
//
// To leave the test and run on real machines:
//
//   - [daemon] runs a master or an agent in your program. The command [github.com/proffer-go/proffer/cmd/proffer] does so from a shell.
//   - [host.RunScheduler] with a [mesosv1.Client] connects your framework to a master of Proffer or Mesos.
//
// You can ignore all other packages. Most are parts of a master or an agent: offer/master, offer/agent, offer/registry, drf,
// reservation, detect, and the rest of transport. Some test your own stores and transports. Others do the work of commands, such as
// offer/replay, offer/scenario and offer/queue/workload. [How it is built] has the map.
//
// # Words
//
// An agent is a machine with resources. A role is a team. A framework is a program that wants resources: the master offers it the free
// resources of an agent, and its scheduler launches tasks on them or declines. The role with the lowest dominant share, which is its
// largest fraction of any one resource, is served first. [Start here] explains the other words, and leads into the manual.
//
// [example of a job queue]: https://pkg.go.dev/github.com/proffer-go/proffer?tab=doc#example-package-JobQueue
// [The job queue]: https://github.com/proffer-go/proffer/blob/main/docs/queue.md
// [example of a test of a framework]: https://pkg.go.dev/github.com/proffer-go/proffer?tab=doc#example-package-TestFramework
// [Write and test a framework]: https://github.com/proffer-go/proffer/blob/main/docs/frameworks.md
// [example of a test of a policy]: https://pkg.go.dev/github.com/proffer-go/proffer?tab=doc#example-package-TestPolicy
// [Test a policy]: https://github.com/proffer-go/proffer/blob/main/docs/policies.md
// [How it is built]: https://github.com/proffer-go/proffer/blob/main/docs/design.md
// [Start here]: https://github.com/proffer-go/proffer/blob/main/docs/start.md
package proffer

import (
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/offer/offertest"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
	"github.com/proffer-go/proffer/transport/daemon"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1"
	"github.com/proffer-go/proffer/transport/mesosv1/mesosv1test"
)

// A doc link can use the short name of a package only if that package is imported.
var _ = []any{
	offer.New, framework.Answer, msg.Marshal, offertest.New, queue.New, pool.New, resource.Parse, role.Parse, quota.Parse,
	daemon.StartLocal, host.RunScheduler, mesosv1.Wrap, mesosv1test.New,
}
