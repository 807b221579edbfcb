// Command proffer runs commands on clusters that speak the HTTP API of Mesos, and such a cluster on this machine. It also shows
// what the library does: it detects this host, checks texts of resources, and plays whole clusters in virtual time.
//
//	proffer run -- echo hello
//	proffer help
//
// See [Run commands], [Share a cluster from a shell] and [Run a cluster].
//
// [Run commands]: https://github.com/proffer-go/proffer/blob/main/docs/commands.md
// [Share a cluster from a shell]: https://github.com/proffer-go/proffer/blob/main/docs/lab.md
// [Run a cluster]: https://github.com/proffer-go/proffer/blob/main/docs/operating.md
package main

import (
	"os"

	"github.com/proffer-go/proffer/internal/command"
)

func main() { os.Exit(command.Main()) }
