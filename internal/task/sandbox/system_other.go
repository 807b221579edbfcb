//go:build !(linux || darwin || freebsd)

package sandbox

import "io/fs"

// Owner returns -1: the owner is not known on this system.
func Owner(fs.FileInfo) int { return -1 }

// Crowded returns false: free space is not measured on this system.
func Crowded(string) bool { return false }

// Full returns false, too.
func Full(string) bool { return false }
