package mesosv1

import (
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var answers = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "in") })

// call asks a handler and gives the status; origins may be none, or several.
func call(h http.Handler, host string, headers http.Header) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, "/api/v1/scheduler", strings.NewReader("{}"))
	r.Host = host
	for name, values := range headers {
		r.Header[name] = values
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// Without credentials a web page gets nothing, neither with its own name nor with one that leads here.
func TestAccessOfWebPages(t *testing.T) {
	own, err := os.Hostname()
	require.NoError(t, err)
	guarded := Access{}.Protect(answers)
	for _, c := range []struct {
		host    string
		origins []string
		in      bool
	}{
		{"localhost", nil, true},
		{"localhost:5050", nil, true},
		{"LocalHost:5050", nil, true},
		{"127.0.0.1:5050", nil, true},
		{"10.1.2.3", nil, true},
		{"[::1]:5050", nil, true},
		{"[::1]", nil, true},
		{own + ":5050", nil, true},
		{strings.ToUpper(own), nil, true},
		{"", nil, false},
		{":5050", nil, false},
		{"evil.example", nil, false},
		{"evil.example:5050", nil, false},
		{"localhost.evil.example:5050", nil, false},
		{"127.0.0.1.evil.example", nil, false},
		{"notlocalhost", nil, false},
		{"::1", nil, false},
		{"[::1", nil, false},
		{"[localhost]:5050", nil, false},
		{"[127.0.0.1]", nil, false},
		{"localhost:5050@evil.example", nil, false},
		{"localhost:5050:80", nil, false},

		{"localhost:5050", []string{"http://localhost:5050"}, true},
		{"localhost:5050", []string{"HTTP://LOCALHOST:5050"}, true},
		{"localhost", []string{"http://localhost:80"}, true},
		{"localhost:80", []string{"http://localhost"}, true},
		{"[::1]:5050", []string{"http://[0:0::1]:5050"}, true},
		{"localhost:5050", []string{"http://localhost:3000"}, false},
		{"localhost:5050", []string{"http://localhost"}, false},
		{"localhost:5050", []string{"https://localhost:5050"}, false},
		{"localhost:5050", []string{"http://127.0.0.1:5050"}, false},
		{"127.0.0.1:5050", []string{"http://evil.example:5050"}, false},
		{"127.0.0.1:5050", []string{"http://evil.example"}, false},
		{"evil.example:5050", []string{"http://evil.example:5050"}, false},
		{"localhost:5050", []string{"null"}, false},
		{"localhost:5050", []string{""}, false},
		{"localhost:5050", []string{"localhost:5050"}, false},
		{"localhost:5050", []string{"//localhost:5050"}, false},
		{"localhost:5050", []string{"http://localhost:5050/x"}, false},
		{"localhost:5050", []string{"http://evil@localhost:5050"}, false},
		{"localhost:5050", []string{"http://localhost:5050", "http://evil.example"}, false},
		{"localhost:5050", []string{"http://localhost:5050, http://evil.example"}, false},
		{"localhost:5050", []string{"http://localhost:5050 http://evil.example"}, false},
	} {
		headers := http.Header{}
		if c.origins != nil {
			headers["Origin"] = c.origins
		}
		got := call(guarded, c.host, headers)
		if c.in {
			require.Equal(t, http.StatusOK, got.Code, "%q %q: %s", c.host, c.origins, got.Body)
			continue
		}
		require.Equal(t, http.StatusForbidden, got.Code, "%q %q", c.host, c.origins)
		require.Contains(t, got.Body.String(), "refused: without credentials")
	}
	require.Equal(t, http.StatusOK, call(Access{Insecure: true}.Protect(answers), "evil.example", http.Header{"Origin": {"null"}}).Code)
	// Clients that always send an empty principal are let in (mesosv1/clients.md).
	require.Equal(t, http.StatusOK, call(guarded, "localhost", http.Header{"Authorization": {"Basic Og=="}}).Code)
}

// HAProxy's check is HTTP/1.0 without Host. Only probes may leave it out.
func TestProbesNeedNoHost(t *testing.T) {
	for _, a := range []Access{{}, {Credentials: []Credential{{"ops", "s3cret"}}}} {
		for request, in := range map[string]bool{"GET /health": true, "OPTIONS /health": true, "HEAD /master/health": true, "POST /health": false, "GET /state": false} {
			method, path, _ := strings.Cut(request, " ")
			r, w := httptest.NewRequest(method, path, nil), httptest.NewRecorder()
			r.Host = ""
			a.Protect(answers).ServeHTTP(w, r)
			require.Equal(t, in, w.Code == http.StatusOK, request)
		}
	}
}

// docs/http.md §3: authentication comes first.
func TestAccessWithCredentials(t *testing.T) {
	var got string
	a := Access{Credentials: []Credential{{"ops", "s3cret"}, {"web", "pass:word"}}, Insecure: true}
	guarded := a.Protect(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { got = Principal(r.Context()) }))
	basic := func(text string) http.Header {
		return http.Header{"Authorization": {"Basic " + base64.StdEncoding.EncodeToString([]byte(text))}}
	}
	for text, principal := range map[string]string{"ops:s3cret": "ops", "web:pass:word": "web"} {
		got = ""
		require.Equal(t, http.StatusOK, call(guarded, "cluster.example", basic(text)).Code)
		require.Equal(t, principal, got)
	}
	got = "nobody"
	for _, headers := range []http.Header{
		{}, basic(":"), basic("ops:"), basic("ops:s3cre"), basic("ops:s3cret "), basic("web:s3cret"), basic("Ops:s3cret"), basic("other:"), basic("other:s3cret"),
		{"Authorization": {"Bearer s3cret"}}, {"Authorization": {"Basic ops:s3cret"}},
	} {
		w := call(guarded, "localhost", headers)
		require.Equal(t, http.StatusUnauthorized, w.Code, headers)
		require.Equal(t, `Basic realm="mesos-master-scheduler"`, w.Header().Get("WWW-Authenticate"))
		require.NotContains(t, w.Body.String(), "s3cret")
	}
	require.Equal(t, "nobody", got)
}

func TestReadCredentials(t *testing.T) {
	dir := t.TempDir()
	read := func(text string) ([]Credential, error) {
		file := filepath.Join(dir, "credentials")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return ReadCredentials(file)
	}
	want := []Credential{{"ops", "s3cret"}, {"web", "other"}}
	for _, text := range []string{
		`{"credentials":[{"principal":"ops","secret":"s3cret"},{"principal":"web","secret":"other"}]}`,
		"\ufeff\r\n{ \"credentials\": [ {\"principal\":\"ops\",\"secret\":\"s3cret\", \"x\": 1}, {\"principal\":\"web\",\"secret\":\"other\"} ] }\r\n",
		"ops s3cret\n\nweb\tother",
		"\xff\xfeo\x00p\x00s\x00 \x00s\x003\x00c\x00r\x00e\x00t\x00\n\x00w\x00e\x00b\x00 \x00o\x00t\x00h\x00e\x00r\x00",
	} {
		got, err := read(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got)
	}
	for text, cause := range map[string]string{
		"":                                      "the file has no credentials",
		`{"credentials":[]}`:                    "the file has no credentials",
		`{}`:                                    "does not have the structure",
		`[{"principal":"a","secret":"s3cret"}]`: "does not have the structure",
		`{"credentials":[{"principal":"a","secret":12345}]}`:                                        "does not have the structure",
		`{"credentials":[{"principal":"a","secret":"s3cret}]}`:                                      "the JSON is invalid at byte",
		`{"credentials":[{"principal":"a","secret":"s3cret"}]} s3cret`:                              "the JSON is invalid at byte 55;",
		`{"credentials":[{"secret":"s3cret"}]}`:                                                     `credential 1: its "principal" is missing`,
		`{"credentials":[{"principal":"a"}]}`:                                                       `credential 1: the "secret" of principal "a" is missing`,
		`{"credentials":[{"principal":"a","secret":"s3cret"},{"principal":"a","secret":"s3cret"}]}`: `credential 2: principal "a" is there twice`,
		`{"credentials":[{"principal":"a:b","secret":"s3cret"}]}`:                                   "has a colon",
		"{\"credentials\":[{\"principal\":\"a\u200b\",\"secret\":\"s3cret\"}]}":                     `principal "a\u200b" has an invisible character`,
		`{"credentials":[{"principal":"a","secret":"s3cret\n"}]}`:                                   "has a control character",
		"ops s3cret more":                         "line 1: want a principal",
		"ops s3cret\ns3cret":                      "line 2: want a principal",
		"ops s3cret\xff":                          "save it as UTF-8",
		strings.Repeat("x", maxCredentialsFile+1): "more than 1048576 bytes",
	} {
		_, err := read(text)
		require.ErrorIs(t, err, ErrCredentials, text)
		require.ErrorContains(t, err, cause)
		require.NotContains(t, err.Error(), "s3cret")
		require.NotContains(t, err.Error(), "12345")
	}
	_, err := ReadCredentials(filepath.Join(dir, "none"))
	require.ErrorIs(t, err, os.ErrNotExist)
	_, err = ReadCredentials(dir)
	require.ErrorIs(t, err, ErrCredentials)
}

func TestCredentialsDoNotPrintSecrets(t *testing.T) {
	for _, text := range []string{"ann s3cret", `{"credentials":[{"principal":"ann","secret":"s3cret"}]}`} {
		_, err := ReadCredentials(text) // in place of the name of a file
		require.EqualError(t, err, "bad credentials: there is no such file; give the path of a file, not its content")
	}
	a := Access{Credentials: []Credential{{"ops", "s3cret"}}}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		require.NotContains(t, fmt.Sprintf(verb, a), "s3cret", verb)
		require.NotContains(t, fmt.Sprintf(verb, a), "733363726574", verb)
	}
}

// A request can name any Host, so only its addresses tell where it comes from.
func TestZeroAccessRefusesOtherMachines(t *testing.T) {
	local := &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 5050}
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, local)
	guarded := new(ExecutorAPI).Handler(Access{}, answers)

	for path, want := range map[string]int{"/state": http.StatusForbidden, "/api/v1/executor": http.StatusForbidden, "/health": http.StatusOK} {
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://localhost"+path, nil)
		r.RemoteAddr = "192.0.2.2:40000"

		w := httptest.NewRecorder()
		guarded.ServeHTTP(w, r)
		require.Equal(t, want, w.Code, path)
	}
}

// A program may take its secret from a variable that is not set.
func TestEmptySecretLogsNobodyIn(t *testing.T) {
	for _, principal := range []string{"admin", ""} {
		guarded := Access{Credentials: []Credential{{Principal: principal}}}.Protect(answers)
		login := http.Header{"Authorization": {"Basic " + base64.StdEncoding.EncodeToString([]byte(principal+":"))}}
		require.Equal(t, http.StatusUnauthorized, call(guarded, "localhost", login).Code)
	}
}
