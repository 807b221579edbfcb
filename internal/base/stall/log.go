package stall

import (
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	writeWait  = time.Second
	exitWait   = 5 * time.Second
	bufferSize = 1 << 20
)

// Log passes lines on to a writer that may hang. Normally a line is written before Write returns, so that a crash loses none. When To
// has been busy for a second, Log buffers lines instead, and counts those that do not fit. It is safe for concurrent use.
type Log struct {
	To io.Writer

	mu       sync.Mutex
	buffer   []byte
	dropped  int
	flushed  chan struct{} // closed when all is written; nil: nothing is being written
	deadline time.Time     // callers wait for flushed until then
	exitBy   time.Time     // zero before Drain
}

// Write takes one line. It never fails.
func (l *Log) Write(line []byte) (int, error) {
	l.add(line)
	l.awaitFlush()
	return len(line), nil
}

// Drain gives the buffered lines five seconds, because the program is about to exit. Later lines, such as its last error, get what is
// left of that time.
func (l *Log) Drain() {
	l.mu.Lock()
	l.exitBy = time.Now().Add(exitWait)
	l.mu.Unlock()

	l.awaitFlush()
}

func (l *Log) add(line []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if len(l.buffer) >= bufferSize {
		l.dropped++
		return
	}
	l.buffer = append(l.buffer, line...)

	if l.flushed == nil {
		l.flushed = make(chan struct{})
		l.deadline = time.Now().Add(writeWait)
		go l.flush()
	}
}

func (l *Log) awaitFlush() {
	l.mu.Lock()
	flushed := l.flushed
	wait := max(time.Until(l.deadline), time.Until(l.exitBy))
	l.mu.Unlock()

	if flushed == nil || wait <= 0 {
		return
	}

	select {
	case <-flushed:
	case <-time.After(wait):
	}
}

func (l *Log) flush() {
	for text := l.take(); len(text) > 0; text = l.take() {
		_, _ = l.To.Write(text) // there is no other place for its error
	}
}

// take empties the buffer. If it was empty, the flush is over.
func (l *Log) take() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()

	text := l.buffer
	l.buffer = nil

	if l.dropped > 0 {
		const notice = "time=%s level=WARN msg=\"the log was blocked, so lines are missing\" dropped=%d\n"
		text = fmt.Appendf(text, notice, time.Now().Format(time.RFC3339), l.dropped)
		l.dropped = 0
	}

	if len(text) == 0 {
		close(l.flushed)
		l.flushed = nil
	}
	return text
}
