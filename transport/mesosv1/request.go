package mesosv1

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"iter"
	"mime"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// refusal is an error answer: an HTTP status, and a text for people.
type refusal struct {
	status int
	why    string
}

func (r *refusal) Error() string { return r.why }

func refuse(status int, format string, args ...any) error {
	return &refusal{status, fmt.Sprintf(format, args...)}
}

// answerError answers with a refusal. Any other error becomes a 400.
func answerError(w http.ResponseWriter, err error) {
	status := http.StatusBadRequest
	if r := (*refusal)(nil); errors.As(err, &r) {
		status = r.status
	} else if errors.Is(err, wire.ErrTooMany) {
		status = http.StatusRequestEntityTooLarge
	}
	if status == http.StatusMethodNotAllowed {
		w.Header().Set("Allow", http.MethodPost)
	}
	http.Error(w, err.Error(), status)
}

// contentOf checks the method and Content-Type of a call, and returns the content type (docs/http.md §3).
func contentOf(r *http.Request) (string, error) {
	if r.Method != http.MethodPost {
		return "", refuse(http.StatusMethodNotAllowed, "%s is not possible here: POST a call", r.Method)
	}
	content := r.Header.Get("Content-Type")
	if content == "" {
		return "", refuse(http.StatusBadRequest, "The header Content-Type is missing: say %s or %s", wire.JSON, wire.Protobuf)
	}
	kind, _, err := mime.ParseMediaType(content)
	if err != nil || kind != wire.JSON && kind != wire.Protobuf {
		return "", refuse(http.StatusUnsupportedMediaType, "Content-Type %.80q is not understood: send %s or %s", content, wire.JSON, wire.Protobuf)
	}
	return kind, nil
}

// readCall reads the call of a request with decode. It does the checks of docs/http.md §3 from the method on.
func readCall[C any](s *Server, w http.ResponseWriter, r *http.Request, decode func(content string, body []byte) (C, error)) (c C, err error) {
	content, err := contentOf(r)
	if err != nil {
		return c, err
	}
	err = s.withBody(w, r, func(body []byte) error {
		c, err = decode(content, body)
		return err
	})
	return c, err
}

// readBody reads the body of a legacy request: JSON, or a form with JSON in it. It has no free text, so each comma begins a value.
func (s *Server) readBody(w http.ResponseWriter, r *http.Request) (body []byte, err error) {
	err = s.withBody(w, r, func(b []byte) error {
		if bytes.Count(b, []byte(","))+bytes.Count(b, []byte("%2C"))+bytes.Count(b, []byte("%2c")) > wire.MaxValues {
			return refuse(http.StatusRequestEntityTooLarge, "The call has more than %d values: split it", wire.MaxValues)
		}
		body = b
		return nil
	})
	return body, err
}

// largeCall is the size from which calls are decoded one at a time, so that many of them at once need no more memory than one.
const largeCall = 256 << 10

// largeCallTurn has a value while this process decodes a large call.
var largeCallTurn = make(chan struct{}, 1)

// withBody calls use with the unpacked body. It receives the whole body first: only then can the server notice that the client has gone,
// and a slow client holds up no other.
func (s *Server) withBody(w http.ResponseWriter, r *http.Request, use func([]byte) error) error {
	encoding := strings.ToLower(r.Header.Get("Content-Encoding"))
	if encoding != "" && encoding != "identity" && encoding != "gzip" {
		return refuse(http.StatusUnsupportedMediaType, "Content-Encoding %.80q is not understood: send gzip or none", encoding)
	}
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Now().Add(s.o.ReadTimeout)) // a ResponseWriter that cannot has no slow client
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, s.o.Body))
	if err != nil {
		return s.readError(err)
	}
	_ = control.SetReadDeadline(time.Time{})
	if encoding == "gzip" || len(body) >= largeCall {
		select {
		case largeCallTurn <- struct{}{}:
			defer func() { <-largeCallTurn }()
		case <-r.Context().Done():
			return s.readError(r.Context().Err())
		}
	}
	if encoding == "gzip" {
		if body, err = s.unzip(body); err != nil {
			return err
		}
	}
	return use(body)
}

func (s *Server) unzip(zipped []byte) ([]byte, error) {
	body, err := gzip.NewReader(bytes.NewReader(zipped))
	if err != nil {
		return nil, s.readError(err)
	}
	b, err := io.ReadAll(io.LimitReader(body, s.o.Body+1))
	if err != nil {
		return nil, s.readError(err)
	}
	if int64(len(b)) > s.o.Body {
		return nil, s.tooLarge()
	}
	return b, nil
}

func (s *Server) tooLarge() error {
	return refuse(http.StatusRequestEntityTooLarge, "The call has more than %d bytes: split it", s.o.Body)
}

func (s *Server) readError(err error) error {
	if large := (*http.MaxBytesError)(nil); errors.As(err, &large) {
		return s.tooLarge()
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return refuse(http.StatusRequestTimeout, "The call was not received completely within %v", s.o.ReadTimeout)
	}
	return refuse(http.StatusBadRequest, "The call cannot be read: %v", err)
}

// answerType returns the content type of the answer for the Accept headers. Without them every type is accepted. JSON is preferred.
func answerType(r *http.Request) (string, error) {
	accept := strings.Join(r.Header.Values("Accept"), ",")
	if strings.TrimSpace(accept) == "" {
		return wire.JSON, nil
	}
	answer := ""
	for kind := range accepted(accept) {
		switch kind {
		case wire.JSON, "application/*", "*/*":
			return wire.JSON, nil
		case wire.Protobuf:
			answer = wire.Protobuf
		}
	}
	if answer == "" {
		return "", refuse(http.StatusNotAcceptable, "The answer cannot be %.80q: accept %s or %s", accept, wire.JSON, wire.Protobuf)
	}
	return answer, nil
}

// accepted returns the values that a header such as Accept allows.
func accepted(header string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for part := range strings.SplitSeq(header, ",") {
			kind, params, err := mime.ParseMediaType(part)
			if err != nil {
				continue
			}
			if q, err := strconv.ParseFloat(params["q"], 64); err == nil && q == 0 {
				continue
			}
			if !yield(kind) {
				return
			}
		}
	}
}

// minZipped is the smallest size of a document that is compressed.
const minZipped = 1024

// writeDocument writes a whole answer. It is compressed if the client accepts that. Streams are never compressed.
func writeDocument(w http.ResponseWriter, r *http.Request, content string, document []byte) {
	_, _ = w.Write(packDocument(w, r, content, document)) // an error: the client has left
}

// packDocument sets the headers for a document, and returns the body of the answer.
func packDocument(w http.ResponseWriter, r *http.Request, content string, document []byte) []byte {
	encodings := strings.Join(r.Header.Values("Accept-Encoding"), ",")
	if len(document) >= minZipped && slices.Contains(slices.Collect(accepted(encodings)), "gzip") {
		var b bytes.Buffer
		z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed) // the level is valid
		_, _ = z.Write(document)                        // a Buffer never fails
		_ = z.Close()
		document = b.Bytes()
		w.Header().Set("Content-Encoding", "gzip")
	}
	w.Header().Set("Vary", "Accept-Encoding")
	w.Header().Set("Content-Type", content)
	w.Header().Set("Content-Length", strconv.Itoa(len(document)))
	return document
}
