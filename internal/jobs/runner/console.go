package runner

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	prefix       = "proffer run: "
	eraseLine    = "\r\x1b[K"
	progressRate = 200 * time.Millisecond
	maxMessages  = 1000     // that wait for a blocked stderr
	maxLine      = 16 << 20 // a longer line is split, so that it cannot fill the memory
)

// console mixes the output of commands with the messages of the run. Messages have a goroutine of their own, so that a slow reader never
// blocks the scheduler.
type console struct {
	to       [2]io.Writer // stdout and stderr
	many     bool
	messages chan string
	last     []string // messages to print at the end
	printed  chan struct{}
	progress atomic.Pointer[string]
	binary   atomic.Bool // the user was warned of output that is not text

	mu    sync.Mutex // for stderr. With many commands it is for stdout, too, because both may be one pipe
	shown string     // the line of progress on the terminal
}

func newConsole(cfg Config) *console {
	c := &console{to: [2]io.Writer{cfg.Stdout, cfg.Stderr}, many: cfg.Many != nil || cfg.Nodes > 1, messages: make(chan string, maxMessages),
		printed: make(chan struct{})}
	go c.print(c.many && cfg.Terminal)
	return c
}

// tell prints a message soon.
func (c *console) tell(text string) {
	select {
	case c.messages <- text:
	default:
	}
}

// conclude prints a message at the end. It is never dropped.
func (c *console) conclude(format string, args ...any) {
	c.last = append(c.last, fmt.Sprintf(format, args...))
}

func (c *console) setProgress(text string) { c.progress.Store(&text) }

// close prints the rest of the messages.
func (c *console) close(ctx context.Context) {
	close(c.messages)
	select {
	case <-c.printed:
		return
	case <-ctx.Done():
	}
	select {
	case <-c.printed:
	case <-time.After(progressRate):
	}
}

func (c *console) print(withProgress bool) {
	defer close(c.printed)
	var tick <-chan time.Time
	if withProgress {
		tick = time.Tick(progressRate)
	}
	line := func(text string) { _ = c.write(1, []byte(prefix+printable(text)+"\n")) }
	for {
		select {
		case text, more := <-c.messages:
			if more {
				line(text)
				continue
			}
			for _, text := range c.last {
				line(text)
			}
			_ = c.write(1, nil)
			return
		case <-tick:
			c.showProgress()
		}
	}
}

func (c *console) showProgress() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if text := c.progress.Load(); text != nil && *text != c.shown {
		c.shown = *text
		_, _ = io.WriteString(c.to[1], eraseLine+c.shown)
	}
}

// write writes p in one piece, in place of the line of progress.
func (c *console) write(file int, p []byte) (err error) {
	if c.many || file == 1 {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.shown != "" {
			c.shown = ""
			_, _ = io.WriteString(c.to[1], eraseLine)
		}
	}
	if len(p) > 0 {
		_, err = c.to[file].Write(p)
	}
	return err
}

// printable escapes control characters, because messages quote names and texts of other people.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsControl(r) {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// commandWriter takes the stdout or stderr of one command. If there are many commands, it passes only whole lines on.
type commandWriter struct {
	console *console
	file    int
	line    []byte // the start of a line
	err     error  // of the console
}

func (c *console) writer(file int) *commandWriter { return &commandWriter{console: c, file: file} }

func (w *commandWriter) Write(p []byte) (int, error) {
	if !w.console.many {
		w.err = w.console.write(w.file, p)
		return len(p), w.err
	}
	end := bytes.LastIndexByte(p, '\n') + 1
	if end > 0 {
		w.writeLines(append(w.line, p[:end]...))
		w.line = nil
	}
	if w.line = append(w.line, p[end:]...); len(w.line) >= maxLine {
		return len(p), w.finish()
	}
	return len(p), w.err
}

func (w *commandWriter) writeLines(lines []byte) {
	c := w.console
	if w.file == 0 && !c.binary.Load() && (bytes.IndexByte(lines, 0) >= 0 || !utf8.Valid(lines)) && !c.binary.Swap(true) {
		c.tell("warning: the output is not text, but it is printed in lines, and those of all commands are mixed. Add --in-order to get it whole and unchanged")
	}
	w.err = c.write(w.file, lines)
}

// finish ends the last line, so that another command does not continue it.
func (w *commandWriter) finish() error {
	if len(w.line) > 0 && w.err == nil {
		w.writeLines(append(w.line, '\n'))
	}
	w.line = nil
	return w.err
}
