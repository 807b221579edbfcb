//go:build linux

// Package early plays a package of an embedding program whose init function runs before that of package reaper.
package early

import (
	"os"
	"syscall"
	"time"
)

// Environment variables that say what init does.
const (
	ReadFile      = "PROFFER_TEST_READ_FILE"
	EndMainThread = "PROFFER_TEST_END_MAIN_THREAD"
)

func init() {
	if name := os.Getenv(ReadFile); name != "" {
		if _, err := os.ReadFile(name); err != nil {
			panic(err)
		}
	}
	if os.Getenv(EndMainThread) != "" {
		time.AfterFunc(time.Minute, func() { os.Exit(0) })
		_, _, _ = syscall.Syscall(syscall.SYS_EXIT, 0, 0, 0)
	}
}
