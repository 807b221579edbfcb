package host

import (
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
)

// A function that panics at every call must neither fill the log, nor hide the panics of others.
const (
	panicsPerMinute   = 10
	panicsPerFunction = 3       // of these
	maxPanicText      = 4 << 10 // bytes of the value; the runtime bounds the stack
)

// panicLog logs the panics of functions at a bounded rate. Only a task's status has them otherwise, and its caller may have left.
type panicLog struct {
	to *slog.Logger

	mu         sync.Mutex
	minuteEnds time.Time
	written    []string // the function of each line in this minute
	omitted    int      // since the last line
}

// funcPanic is a panic of a function, or its call of runtime.Goexit.
type funcPanic struct {
	agent, function string
	task            msg.TaskID
	value           any // nil: Goexit
	stack           []byte
}

func (p funcPanic) cause() string {
	if p.value == nil {
		return "the function called runtime.Goexit"
	}
	return fmt.Sprintf("panic: %v", p.value)
}

func (l *panicLog) write(p funcPanic) {
	omitted, ok := l.admit(p.function)
	if !ok {
		return
	}

	args := []any{"agent", p.agent, "function", p.function, "task", p.task, "cause", msg.CutText(p.cause(), maxPanicText)}
	if omitted > 0 {
		args = append(args, "omitted_before", omitted)
	}
	l.to.Error("a function has panicked", append(args, "stack", string(p.stack))...)
}

// admit reports whether a line for a function may be written now, and how many were left out before it.
func (l *panicLog) admit(function string) (omitted int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if now := time.Now(); !now.Before(l.minuteEnds) {
		l.minuteEnds = now.Add(time.Minute)
		l.written = nil
	}

	own := 0
	for _, name := range l.written {
		if name == function {
			own++
		}
	}
	if len(l.written) >= panicsPerMinute || own >= panicsPerFunction {
		l.omitted++
		return 0, false
	}

	l.written = append(l.written, function)
	omitted, l.omitted = l.omitted, 0
	return omitted, true
}
