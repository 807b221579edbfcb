package command

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/proffer-go/proffer/internal/cli"
)

const versionUsage = `usage: proffer version

Prints the version of this program, and the Go version and system that it was built with.

`

var versionCommand = cli.Command{Name: "version", Summary: "print the version", Usage: versionUsage, Flags: func(*cli.Flags) (check, run cli.Action) {
	return nil, func(c *cli.Call) error {
		_, err := fmt.Fprintf(c.Stdout, "proffer %s %s %s/%s\n", buildVersion(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
		return err
	}
}}

// buildVersion returns the module's version, or the commit if the program was built from a checkout.
func buildVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "(devel)"
	}
	return info.Main.Version
}
