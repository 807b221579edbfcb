// Package daemon runs a real cluster inside a program: [StartMaster], [StartAgent], or both with [StartLocal]. It puts the other packages
// together: the HTTP API of Mesos, the web page, links between machines, TLS, access control, stored state, failover, and the order of
// shutdown. The commands proffer master, proffer agent and proffer local use nothing else.
//
// The package reads no flags and catches no signals. The context of a Start function limits only the start.
package daemon
