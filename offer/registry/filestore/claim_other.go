//go:build !linux

package filestore

import "errors"

func claim(string, int64) error { return errors.ErrUnsupported }
