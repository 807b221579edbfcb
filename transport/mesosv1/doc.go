// Package mesosv1 connects your framework or tool to a master of Proffer or Mesos, and serves the same API. That is the Mesos v1 HTTP API
// ([docs/http.md]), in JSON and protobuf. A [Server] gives schedulers and operators in any language access to a master. An [ExecutorAPI]
// gives executors access to an agent, and an [AgentAPI] serves the files of tasks. For clients in Go, use [Client] for schedulers and
// operators, and [RunExecutor] for executors. The folder example has a framework of two short programs.
//
// To run a whole master or agent, use package [github.com/proffer-go/proffer/transport/daemon]. This package is for programs that put their
// own together. A Server is between a master's host and its transport. For the master, a subscription over HTTP is a link like any other:
//
//	var node atomic.Pointer[host.MasterNode]
//	server := mesosv1.Wrap(network, mesosv1.Options{
//		Leading: func() bool { n := node.Load(); return n != nil && n.Leading() },
//		Hand:    func(e msg.Envelope, answered func(error)) { node.Load().Hand(e, answered) },
//		Ask: func(ctx context.Context, principal string, call msg.OperatorCall) (master.Result, error) {
//			return node.Load().Ask(ctx, principal, call)
//		},
//	})
//	n, err := host.OpenMaster(ctx, server, master.Config{})
//	node.Store(n)
//	go n.Run(ctx)
//	http.Serve(listener, server)
//
// [docs/http.md]: https://github.com/proffer-go/proffer/blob/main/docs/http.md
package mesosv1
