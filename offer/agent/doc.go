// Package agent is the state machine of an agent; most programs get it through package daemon. Its inputs are messages of the master and
// of executors, link events, results of effects, and the time. Its outputs are messages, dials, volume work, and starts and stops of
// executors, all as plain values. Equal inputs give equal outputs.
//
// To run an agent, use package [github.com/proffer-go/proffer/transport/daemon]. This package is for programs that host a [Machine]
// themselves.
//
// The agent registers with the leading master. It queues tasks until their executor has subscribed, keeps status updates until they
// are acknowledged, ends executors, and applies operations to its own total. It never decides who may use what: the master does.
//
// With [Config.Checkpoint] the agent's identity, its reservations, and the tasks and executors of checkpointing frameworks survive its
// process. The agent writes records to a [Store]. No effect goes out before the records that it depends on are stored. A new machine
// continues from the contents of the store ([docs/failures.md §6]).
//
// Inputs belong to the machine, and the contents of a [Ready] belong to the host; see package [msg]. A Machine is for one goroutine.
//
// [docs/failures.md §6]: https://github.com/proffer-go/proffer/blob/main/docs/failures.md#6-restarted-agents
package agent
