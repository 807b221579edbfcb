//go:build !windows

package filestore

import (
	"io/fs"
	"os"
)

// stillAt returns an error if path is not the open file f any more. Then f was removed, and another process may have
// created a new file there.
func stillAt(path string, f interface{ Stat() (fs.FileInfo, error) }) error {
	open, err := f.Stat()
	if err != nil {
		return err
	}
	there, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !os.SameFile(open, there) {
		return &fs.PathError{Op: "keep", Path: path, Err: errReplaced}
	}
	return nil
}
