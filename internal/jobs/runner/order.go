package runner

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"sync"
)

// With Config.InOrder one command at a time has the turn to print. The output of the others is read at once all the same, because their
// agents keep only a limited amount.

// maxInMemory is how much of a spool is kept without a file.
const maxInMemory = 64 << 10

// passTurn gives the turn to the first command that has not printed all its output.
func (s *session) passTurn() {
	for ; s.cfg.InOrder && s.turn < s.cfg.Count(); s.turn++ {
		if f := s.followers[s.turn]; f != nil {
			f.giveTurn()
			if !f.preempted {
				return
			}
		}
		if s.run.mayEnd(s.turn) {
			return
		}
	}
}

// spool keeps the stdout or stderr of a command until its turn, and then passes it on unchanged.
type spool struct {
	console *console
	stream  int
	flushed chan struct{}

	mu     sync.Mutex
	memory bytes.Buffer
	file   *os.File // has what follows memory
	direct bool     // its turn has come
	err    error
}

func newSpool(ctx context.Context, c *console, stream int, turn <-chan struct{}) *spool {
	s := &spool{console: c, stream: stream, flushed: make(chan struct{})}
	go func() {
		defer close(s.flushed)
		select {
		case <-turn:
		case <-ctx.Done():
		}
		s.flush(ctx.Err())
	}()
	return s
}

func (s *spool) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.err != nil:
	case s.direct:
		s.err = s.console.write(s.stream, p)
	case s.file == nil && s.memory.Len()+len(p) <= maxInMemory:
		s.memory.Write(p)
	default:
		if err := s.writeFile(p); err != nil {
			s.err = fmt.Errorf("--in-order cannot keep it until its turn: %w; set TMPDIR to a directory with more room", err)
		}
	}
	return len(p), s.err
}

func (s *spool) writeFile(p []byte) (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp("", "proffer-output-"); err != nil {
			return err
		}
		_ = os.Remove(s.file.Name()) // so that no kill can leave it behind; Windows refuses
	}
	_, err = s.file.Write(p)
	return err
}

// flush prints what was kept, unless there is a reason to drop it.
func (s *spool) flush(drop error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.direct, s.err = true, cmp.Or(s.err, drop)
	kept := io.Reader(&s.memory)
	if s.file != nil {
		defer os.Remove(s.file.Name())
		defer s.file.Close()
		kept = io.MultiReader(kept, io.NewSectionReader(s.file, 0, 1<<62))
	}
	if s.err == nil {
		_, s.err = io.Copy(writerFunc(func(p []byte) (int, error) { return len(p), s.console.write(s.stream, p) }), kept)
	}
}

func (s *spool) finish() error {
	<-s.flushed
	return s.err
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
