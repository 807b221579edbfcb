package daemon_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/stretchr/testify/require"
)

// transcript has all that each reader has read. It is safe for concurrent use.
type transcript struct {
	mu    sync.Mutex
	texts map[reading][]byte
}

type reading struct{ reader, place string }

func (tr *transcript) add(reader, place string, text []byte) {
	tr.mu.Lock()
	defer tr.mu.Unlock()

	if tr.texts == nil {
		tr.texts = map[reading][]byte{}
	}
	key := reading{reader, place}
	tr.texts[key] = append(tr.texts[key], text...)
}

type transcriptWriter struct {
	to *transcript
	reading
}

func (tr *transcript) writer(reader, place string) io.Writer {
	return transcriptWriter{tr, reading{reader, place}}
}

func (w transcriptWriter) Write(text []byte) (int, error) {
	w.to.add(w.reader, w.place, text)
	return len(text), nil
}

// markersSeenBy returns the places at which a reader has seen each marked text.
func (s *sweep) markersSeenBy(reader string) map[string][]string {
	s.transcript.mu.Lock()
	defer s.transcript.mu.Unlock()

	places := map[string][]string{}
	for key, text := range s.transcript.texts {
		if key.reader != reader {
			continue
		}

		for _, marked := range s.markers.in(string(text)) {
			if !slices.Contains(places[marked], key.place) {
				places[marked] = append(places[marked], key.place)
			}
		}
	}
	return places
}

// operatorCall returns the body of a call without parameters. It asks for our extensions, too.
func operatorCall(kind string) string {
	return fmt.Sprintf(`{"type":%q,%q:{},"extended":true}`, kind, strings.ToLower(kind))
}

// followEvents records the master's events. stop returns when the readers have got all events so far.
func (s *sweep) followEvents(readers ...string) (stop func()) {
	const lastFramework = "the last event"

	var following sync.WaitGroup
	for _, reader := range readers {
		answer := s.open(reader, s.master+"/api/v1", operatorCall("SUBSCRIBE"))
		require.Equal(s.t, http.StatusOK, answer.StatusCode)

		following.Go(func() {
			defer answer.Body.Close()

			in := bufio.NewReader(answer.Body)
			for event := readRecord(in); event != nil && !bytes.Contains(event, []byte(lastFramework)); event = readRecord(in) {
				s.transcript.add(reader, "events", event)
			}
		})
	}

	return func() {
		call := fmt.Sprintf(`{"type":"SUBSCRIBE","subscribe":{"framework_info":{"name":%q,"user":%q}}}`, lastFramework, s.user)
		require.Contains(s.t, string(s.fetch(owner, s.master+"/api/v1/scheduler", call)), "SUBSCRIBED")
		following.Wait()
	}
}

// serverSources are the packages that serve HTTP.
var serverSources = []string{"*.go", "../console/*.go", "../mesosv1/*.go", "../mesosv1/internal/wire/*.go", "../../internal/jobs/runs/*.go"}

// readAllRoutes asks both daemons for each call, path and view of the page that the source names.
func (s *sweep) readAllRoutes(reader string) {
	calls := s.findInSource(`"(GET_[A-Z_]+|SUBSCRIBE)"`, serverSources...)
	paths := s.findInSource(`"(?:GET )?(/[a-z][a-z0-9/{}_-]*)"`, serverSources...)
	for _, view := range s.findInSource(`(?:case|",) "([a-z]+)"`, "../console/document.go") {
		paths = append(paths, "/console/live?view="+view)
	}

	for daemon, url := range map[string]string{"master": s.master, "agent": s.agent} {
		for _, call := range calls {
			s.transcript.add(reader, daemon+" "+call, s.fetch(reader, url+"/api/v1", operatorCall(call)))
		}

		for _, path := range paths {
			for _, target := range s.targetsOf(path) {
				s.transcript.add(reader, daemon+" "+path, s.fetch(reader, url+target, ""))
			}
		}
	}
}

// targetsOf adds the parameters to a path that make its answer as full as possible.
func (s *sweep) targetsOf(path string) (targets []string) {
	const everything = "?all&why&waiting&offset=0&limit=1000"

	switch {
	case strings.Contains(path, "?"):
		return []string{path + "&limit=1000"}
	case strings.Contains(path, "/files/") || strings.Contains(path, "/output"):
		return []string{path + everything + "&" + s.sandbox}
	case !strings.Contains(path, "{id}"):
		return []string{path + everything}
	}

	for _, id := range s.runs {
		targets = append(targets, strings.ReplaceAll(path, "{id}", id)+everything)
	}
	return targets
}

// findInSource returns what the first group of a pattern matches in files that are no tests.
func (s *sweep) findInSource(pattern string, globs ...string) (found []string) {
	var source []byte
	for _, glob := range globs {
		names, err := filepath.Glob(glob)
		require.NoError(s.t, err)
		require.NotEmpty(s.t, names, glob)

		for _, name := range names {
			if !strings.HasSuffix(name, "_test.go") {
				text, err := os.ReadFile(name)
				require.NoError(s.t, err)
				source = append(source, text...)
			}
		}
	}

	for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(source, -1) {
		found = append(found, string(match[1]))
	}
	require.NotEmpty(s.t, found, pattern)

	slices.Sort(found)
	return slices.Compact(found)
}

// open makes a GET, or a POST if there is a body.
func (s *sweep) open(reader, url, body string) *http.Response {
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}

	r, err := http.NewRequestWithContext(s.t.Context(), method, url, strings.NewReader(body))
	require.NoError(s.t, err)
	r.Header.Set("Content-Type", "application/json")
	if reader != anonymous {
		r.SetBasicAuth(reader, reader)
	}

	answer, err := http.DefaultTransport.RoundTrip(r) // it follows no redirect
	require.NoError(s.t, err)
	return answer
}

// fetch returns an answer. Of a stream it returns the first state.
func (s *sweep) fetch(reader, url, body string) []byte {
	answer := s.open(reader, url, body)
	defer answer.Body.Close()
	in := bufio.NewReader(answer.Body)

	switch {
	case answer.Header.Get("Content-Type") == "text/event-stream":
		return readPage(in)
	case answer.StatusCode == http.StatusOK && strings.Contains(body, `"SUBSCRIBE"`):
		return readRecord(in)
	}

	text, err := io.ReadAll(in)
	require.NoError(s.t, err)
	return text
}

// readPage returns the first document of the web page, or nil.
func readPage(in *bufio.Reader) []byte {
	for {
		line, err := in.ReadString('\n')
		if err != nil || line == "event: page\n" {
			document, _ := in.ReadBytes('\n')
			return document
		}
	}
}

// readRecord returns the next record of RecordIO, or nil.
func readRecord(in *bufio.Reader) []byte {
	line, _ := in.ReadString('\n')
	size, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		return nil
	}

	record := make([]byte, size)
	if _, err := io.ReadFull(in, record); err != nil {
		return nil
	}
	return record
}
