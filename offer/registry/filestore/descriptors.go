package filestore

import (
	"errors"
	"syscall"
	"time"
)

// A burst of connections can use up the program's file descriptors. A store needs new ones only to compact, so it postpones that. But
// once it has renamed a file or closed its log, it cannot commit before it has finished. Then it waits for a descriptor.

const (
	descriptorPoll = 5 * time.Millisecond
	descriptorWait = time.Minute // for a commit whose context does not end earlier
)

func lacksDescriptor(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// awaitDescriptor retries step after EMFILE or ENFILE, until the commit's context ends or descriptorWait has passed.
func (s *Store) awaitDescriptor(step func() error) error {
	for waited := time.Duration(0); ; waited += descriptorPoll {
		err := step()

		isTooLate := waited >= descriptorWait || s.gaveUp() != nil
		if !lacksDescriptor(err) || isTooLate {
			return err
		}
		time.Sleep(descriptorPoll)
	}
}
