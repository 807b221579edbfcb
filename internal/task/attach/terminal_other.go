//go:build !unix

package attach

import (
	"errors"
	"os"
)

func openTerminal(size) (control, tty *os.File, err error) {
	return nil, nil, errors.New("only agents on Unix systems have terminals")
}

func setSize(*os.File, size) {}

// notifyOfResize does nothing: the command keeps the first size.
func notifyOfResize(chan<- os.Signal) {}

func beforeCrash(func()) (stop func()) { return func() {} }
