package filestore

import "io/fs"

// stillAt does nothing: Windows does not remove or rename open files.
func stillAt(string, interface{ Stat() (fs.FileInfo, error) }) error { return nil }
