package stall_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/base/stall"
)

// pausedReader takes no line before its time.
type pausedReader struct {
	until time.Time
	text  strings.Builder
}

func (r *pausedReader) Write(p []byte) (int, error) {
	time.Sleep(time.Until(r.until))
	return r.text.Write(p)
}

func TestHealthyLogHasALineWhenWriteReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := &pausedReader{until: time.Now().Add(time.Millisecond)}
		fmt.Fprintln(&stall.Log{To: reader}, "first")
		require.Equal(t, "first\n", reader.text.String())
	})
}

func TestBlockedLogIsBoundedAndCountsWhatItDrops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		reader := &pausedReader{until: began.Add(4 * time.Second)}
		log := &stall.Log{To: reader}

		for i := range 2000 {
			fmt.Fprintf(log, "%1023d\n", i)
		}
		require.Equal(t, time.Second, time.Since(began))

		log.Drain()
		fmt.Fprint(log, "last")

		const kept = 1 + 1024 // the write that hangs, and 1 MiB
		lines := strings.Split(reader.text.String(), "\n")
		require.Equal(t, kept+2, len(lines))
		for i := range kept {
			require.Equal(t, fmt.Sprintf("%1023d", i), lines[i])
		}
		require.Contains(t, lines[kept], fmt.Sprint("dropped=", 2000-kept))
		require.Equal(t, "last", lines[kept+1])
	})
}

func TestExitWaitsFiveSecondsInAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader, writer := io.Pipe()
		defer reader.Close()
		log := &stall.Log{To: writer}

		began := time.Now()
		log.Drain()
		fmt.Fprintln(log, "an error")
		fmt.Fprintln(log, "another one")
		require.Equal(t, 5*time.Second, time.Since(began))
	})
}
