//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd)

package main

import "os"

// unlock does nothing, because a child process shares no lock on these systems.
func unlock(*os.File) {}
