// Package daemon runs a real cluster inside a program: [StartMaster], [StartAgent], or both with [StartLocal]. It puts the other packages
// together: the HTTP API of Mesos, the web page, links between machines, TLS, access control, stored state, failover, and the order of
// shutdown. The commands proffer master, proffer agent and proffer local use nothing else.
//
// [docs/operating.md] and [docs/security.md] explain the settings of [MasterConfig] and [AgentConfig] by their flags.
//
// The package reads no flags and catches no signals. The context of a Start function limits only the start.
//
// [docs/operating.md]: https://github.com/proffer-go/proffer/blob/main/docs/operating.md
// [docs/security.md]: https://github.com/proffer-go/proffer/blob/main/docs/security.md
package daemon
