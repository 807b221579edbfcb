//go:build unix

package reaper

import (
	"io"
	"os"
	"sync"
	"time"

	"github.com/proffer-go/proffer/internal/task/output"
)

// outputCopy copies a command's output from a pipe into a file of its sandbox.
type outputCopy struct {
	from   *os.File
	copied chan struct{} // closed at the end
}

// lastOutput is the timeout for the rest of the output after the command's end. An escaped process may keep the pipe open for ever.
const lastOutput = 5 * time.Second

var buffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

// limitOutput returns a pipe, in, for the output of a command. The output is copied to file, whose name in the working directory is name.
// The copy ends when all writers have closed in.
func limitOutput(file *os.File, name string, owner *User, limit int64) (o *outputCopy, in *os.File, err error) {
	own := func(f *os.File) error {
		if owner == nil {
			return nil
		}
		return f.Chown(int(owner.UID), int(owner.GID))
	}
	box, err := os.OpenRoot(".")
	if err != nil {
		return nil, nil, err
	}
	from, in, err := os.Pipe()
	if err == nil {
		err = own(in) // the command may open /dev/stdout, which needs the permission
	}
	if err != nil {
		box.Close()
		from.Close()
		in.Close()
		return nil, nil, err
	}
	o = &outputCopy{from: from, copied: make(chan struct{})}
	go func() {
		defer close(o.copied)
		to := output.NewWriter(box, file, name, limit, func(f *os.File) { _ = own(f) })
		buffer := buffers.Get().(*[32 << 10]byte)
		defer buffers.Put(buffer)
		_, _ = io.CopyBuffer(to, struct{ io.Reader }{from}, buffer[:]) // a File would bring a buffer of its own
		to.Close()
		from.Close()
		box.Close()
	}()
	return o, in, nil
}

// finish waits for the rest of the output.
func (o *outputCopy) finish() {
	_ = o.from.SetReadDeadline(time.Now().Add(lastOutput)) // an error: the copy has ended
	<-o.copied
}
