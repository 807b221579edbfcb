package runspec

import (
	"fmt"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
)

// signalFlag declares --signal, which sets name.
func signalFlag(f *cli.Flags, name *string) {
	const usage = "to end the command, send the signal `NAME`, such as TERM or USR1, only to its own program. " +
		"Its other processes get SIGTERM when that has ended (default: all processes get SIGTERM at once)"
	f.Func("signal", usage, func(text string) error {
		*name = strings.TrimPrefix(strings.ToUpper(text), "SIG")
		if !slices.Contains(taskmeta.Signals, *name) {
			return fmt.Errorf("want one of %s", strings.Join(taskmeta.Signals, ", "))
		}
		return nil
	})
}
