package sandbox

import (
	"encoding/binary"
	"slices"
	"syscall"
)

// accessList is the attribute with a file's access control list: a version, and entries that are sorted by tag and id.
const accessList = "system.posix_acl_access"

type accessEntry struct {
	Tag, Permissions uint16
	ID               uint32
}

// The tags of entries.
const (
	tagOwner  = 0x01
	tagUser   = 0x02
	tagGroup  = 0x04
	tagMask   = 0x10
	tagOthers = 0x20
)

// guests returns the users that the access control list of a directory names.
func guests(dir string) (users []int) {
	b := make([]byte, 64<<10)
	n, err := syscall.Getxattr(dir, accessList, b)
	if err != nil || n < 4 {
		return nil
	}
	entries := make([]accessEntry, (n-4)/8)
	_, _ = binary.Decode(b[4:n], binary.LittleEndian, entries) // they fit
	for _, e := range entries {
		if e.Tag == tagUser {
			users = append(users, int(e.ID))
		}
	}
	return users
}

// setGuests opens a directory to its owner and these users only. It reports whether it succeeded.
func setGuests(dir string, users []int) bool {
	entries := []accessEntry{{tagOwner, 7, 0}}
	for _, uid := range slices.Sorted(slices.Values(users)) {
		entries = append(entries, accessEntry{tagUser, 7, uint32(uid)})
	}
	entries = append(entries, accessEntry{tagGroup, 0, 0})
	if len(users) > 0 {
		entries = append(entries, accessEntry{tagMask, 7, 0})
	}
	b, _ := binary.Append([]byte{2, 0, 0, 0}, binary.LittleEndian, append(entries, accessEntry{tagOthers, 0, 0}))
	return syscall.Setxattr(dir, accessList, b, 0) == nil
}
