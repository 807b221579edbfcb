package filestore

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// ErrFull means that a store with a Reserve has no room for a commit. Nothing was written, and the commit can be tried again.
var ErrFull = errors.New("filestore: the disk is full")

// Reserve keeps a store working when other programs fill its disk. The store claims size bytes behind the end of its log. A file named
// reserve claims the room for the next snapshot. This needs Linux; elsewhere the option only makes ErrFull possible.
func Reserve(size int64) Option { return func(s *Store) { s.reserve = size } }

// survives reports whether err is a full disk, and the store goes on after that.
func (s *Store) survives(err error) bool {
	return s.reserve > 0 && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT))
}

// claimRoom claims room for the next snapshot, and for the log to grow by more bytes. It returns false if it got only a part.
func (s *Store) claimRoom(more int64) bool {
	if s.reserve == 0 || s.logSize+more+s.reserve/2 <= s.claimed {
		return true
	}
	s.claimMost(reserveName, 0, s.dataSize()+s.reserve/2+claimStep) // the data grow at most as fast as the log
	want := s.logSize + more + s.reserve
	s.claimed = s.claimMost(logName, max(s.claimed, s.logSize), want)
	return s.claimed == want
}

// claimStep is the unit in which a nearly full disk is claimed. It is more than the blocks of an empty log and an empty snapshot.
const claimStep = 32 << 10

// claimMost claims a file up to want, or as far as the disk allows, and returns that size. The room up to have is claimed already.
func (s *Store) claimMost(name string, have, want int64) int64 {
	if !s.survives(claim(s.path(name), want)) {
		return want // after another error, such as a file system without claims, more attempts are useless
	}
	for have+claimStep < want && claim(s.path(name), have+claimStep) == nil {
		have += claimStep
	}
	return have
}

// dataSize returns an upper bound for the size of a snapshot.
func (s *Store) dataSize() (n int64) {
	const frame = 64
	for key, value := range s.data {
		n += int64(len(key) + len(value) + frame)
	}
	return n
}

// makeRoom runs before a commit of more bytes. On a full disk it trades the reserve for a snapshot, which frees the room of the log.
func (s *Store) makeRoom(more int64) error {
	if s.claimRoom(more) || s.logSize < max(s.claimed/2, claimStep) { // a short log is not worth a snapshot
		return nil
	}
	_ = os.Remove(s.path(reserveName))
	return s.compactIfRoom()
}

// compactIfRoom compacts the store. If the disk is full, a store with a reserve goes on with its old log.
func (s *Store) compactIfRoom() error {
	err := s.compact()
	if errors.Is(err, ErrFull) {
		if err = nil; s.log == nil {
			err = s.openLog(s.logSize)
		}
	}
	if err == nil {
		s.claimRoom(0)
	}
	return err
}

// notWritten returns the error of a write that has changed nothing.
func (s *Store) notWritten(err error) error {
	if s.survives(err) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return fmt.Errorf("filestore: %w", err)
}

// cutLog removes a partly written record from the log, and opens the log at its old end.
func (s *Store) cutLog() error {
	err := s.log.Truncate(s.logSize)
	if err == nil {
		err = s.log.Sync()
	}
	if err != nil {
		return err
	}
	defer s.log.Close()
	return s.openLog(s.logSize)
}
