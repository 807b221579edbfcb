package admin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

const (
	outputPart    = 32 << 10         // bytes
	outputTimeout = 10 * time.Second // for the agent's answers
)

// Output is a part of a task's output, as plain text. It has the bytes of the file from Offset up to End.
type Output struct {
	File   string `json:"file"`
	Offset int64  `json:"offset"`
	End    int64  `json:"end"`
	Size   int64  `json:"size"`
	Text   string `json:"text"`
}

// OutputReader reads "stdout" or "stderr" of one task, like mesosv1.Server.ReadFile.
type OutputReader func(ctx context.Context, file string, offset, length int64) (msg.FileData, error)

// Read returns the part that a query selects: that before the byte "before", that from the byte "from" on, or else the last one. Without a
// "file" it reads stdout, unless only stderr has text. An error is a *mesosv1.StatusError.
func (read OutputReader) Read(ctx context.Context, query url.Values) (Output, error) {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()

	if file := query.Get("file"); file != "" {
		return read.part(ctx, file, query)
	}

	out, err := read.part(ctx, "stdout", query)
	if err != nil || out.Size > 0 {
		return out, err
	}

	if other, err := read.part(ctx, "stderr", query); err == nil && other.Size > 0 {
		return other, nil
	}
	return out, nil
}

// escapes matches what a program tells its terminal: colours, moves of the cursor, titles and links.
var escapes = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(\x07|\x1b\\)|[ -/]*[0-~])`)

func (read OutputReader) part(ctx context.Context, file string, query url.Values) (Output, error) {
	offset, length, err := selectBytes(query)
	if file != "stdout" && file != "stderr" {
		err = errors.New("file: want stdout or stderr")
	}
	if err != nil {
		return Output{}, &mesosv1.StatusError{Code: http.StatusBadRequest, Text: err.Error()}
	}

	data, err := read(ctx, file, offset, length)
	if err != nil {
		return Output{}, &mesosv1.StatusError{Code: http.StatusFailedDependency, Text: whyNoOutput(err)}
	}

	text, start := data.Data, data.Offset
	if start > 0 && !query.Has("from") {
		skipped := brokenStart(text)
		text, start = text[skipped:], start+int64(skipped)
	}
	if isCut := start+int64(len(text)) < data.Size; isCut && query.Has("from") {
		text = text[:len(text)-brokenEnd(text)]
	}

	return Output{File: file, Offset: start, End: start + int64(len(text)), Size: data.Size, Text: string(escapes.ReplaceAll(text, nil))}, nil
}

func selectBytes(query url.Values) (offset, length int64, err error) {
	for _, name := range []string{"from", "before"} {
		if !query.Has(name) {
			continue
		}

		at, err := strconv.ParseInt(query.Get(name), 10, 64)
		if err != nil || at < 0 || at == 0 && name == "before" {
			return 0, 0, fmt.Errorf("%s: want the number of a byte", name)
		}

		if name == "from" {
			return at, outputPart, nil
		}
		return max(at-outputPart, 0), min(at, outputPart), nil
	}
	return -1, outputPart, nil
}

// longLine is the length from which on a line may be cut.
const longLine = 1 << 10

// brokenStart returns how many bytes at the start of text belong to a line, or else to a character, that has begun earlier.
func brokenStart(text []byte) (n int) {
	if at := bytes.IndexByte(text[:min(len(text), longLine)], '\n'); at >= 0 {
		return at + 1
	}

	for n < min(len(text), utf8.UTFMax-1) && !utf8.RuneStart(text[n]) {
		n++
	}
	return n
}

// brokenEnd is like brokenStart, for the end of text.
func brokenEnd(text []byte) int {
	tail := text[max(len(text)-longLine, 0):]
	if at := bytes.LastIndexByte(tail, '\n'); at >= 0 {
		return len(tail) - at - 1
	}

	for n := 1; n <= min(len(text), utf8.UTFMax-1); n++ {
		if last := text[len(text)-n:]; utf8.RuneStart(last[0]) && !utf8.FullRune(last) {
			return n
		}
	}
	return 0
}

func whyNoOutput(err error) string {
	switch {
	case errors.Is(err, mesosv1.ErrNoAgent):
		return "The output is on its agent, which is not connected."
	case errors.Is(err, context.DeadlineExceeded):
		return "The output is on its agent, which does not answer."
	}
	return "Its agent cannot read the output. The task may not have started, or its files were removed: " + err.Error()
}
