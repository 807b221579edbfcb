package msg

import (
	"bytes"
	"fmt"
)

// memory estimates what a message takes when it is read. CodecBounds.Members is not enough: three bytes of text can be a task of a
// thousand bytes. The writer counts the same, so that a sender learns of the bound and can split its message.
type memory struct {
	limited bool
	bytes   uint64
}

func (m *memory) add(size uintptr, b CodecBounds) error {
	m.bytes += uint64(size)
	if most := 6 * uint64(min(max(b.Bytes, 16<<20), 1<<30)); m.limited && m.bytes > most {
		return fmt.Errorf("%w: it takes more than %d MiB of memory; send less at once", ErrMessageBound, most>>20)
	}
	return nil
}

// ownFormBytes estimates the memory of a value that has its own JSON functions, such as resources.
func ownFormBytes(text []byte) uintptr {
	const perValue = 32
	return uintptr(perValue * (bytes.Count(text, []byte(",")) + bytes.Count(text, []byte("{"))))
}
