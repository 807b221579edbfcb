//go:build !linux

package filestore

import "errors"

func claim(string, int64) error  { return errors.ErrUnsupported }
func exchange(_, _ string) error { return errors.ErrUnsupported }
