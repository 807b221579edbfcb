package ticket

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// world has a master and agents, in memory.
type world struct {
	key        ed25519.PrivateKey // nil: the master issues no tickets
	masterDown bool
	routeLost  bool                // a proxy answers for the master
	agents     map[string]*Checker // nil: it takes no tickets
	shown      []string            // the Authorization headers that agents got
}

func certificateOf(host string) *x509.Certificate {
	return &x509.Certificate{RawSubjectPublicKeyInfo: []byte(host)}
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Host == "frozen" { // nobody waits for this call, so it must not read w
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	if r.URL.Host == "unrouted" { // the same
		return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
	}
	if r.URL.Host == "slow" {
		time.Sleep(100 * time.Millisecond)
		r.URL.Host = "master"
	}

	answer, checker := httptest.NewRecorder(), w.agents[r.URL.Host]
	user, _, _ := r.BasicAuth()
	switch {
	case r.URL.Host == "master" && w.masterDown:
		return nil, io.ErrUnexpectedEOF
	case r.URL.Host == "master" && w.routeLost:
		http.NotFound(answer, r)
	case r.URL.Host == "master" && w.key == nil:
		http.Error(answer, httpclient.NoSuchPath, http.StatusNotFound)
	case r.URL.Host == "master":
		Issue(answer, r, w.key, user)
	case r.URL.Path == "/health" && checker != nil:
		answer.Header().Set(ChallengeHeader, checker.Challenge())
	case r.URL.Path != "/health":
		w.shown = append(w.shown, r.Header.Get("Authorization"))
		if checker != nil && checker.Check(r, certificateOf(r.URL.Host)) == "" {
			answer.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = io.Copy(answer, r.Body)
	}
	result := answer.Result()
	result.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{certificateOf(r.URL.Host)}}
	return result, nil
}

func newWorld(t *testing.T) (*world, *Source) {
	issuer, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	w := &world{key: key, agents: map[string]*Checker{"a": NewChecker(issuer), "b": NewChecker(issuer)}}
	return w, &Source{Masters: []string{"https://frozen", "https://master"}, HTTP: &http.Client{Transport: w}, User: "ann", Password: "secret"}
}

// call returns nil if an agent has accepted a request and its body.
func call(t *testing.T, client mesosv1.Doer, host string) error {
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+host+"/api/v1", strings.NewReader("body"))
	require.NoError(t, err)
	answer, err := client.Do(r)
	if err != nil {
		return err
	}
	text, _ := io.ReadAll(answer.Body)
	require.Equal(t, []any{http.StatusOK, "body"}, []any{answer.StatusCode, string(text)})
	return nil
}

func TestTicketIsGoodForOneAgentAndOneMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, s := newWorld(t)
		a := w.agents["a"]
		check := func(c *Checker, host, header string) string {
			return c.Check(&http.Request{Header: http.Header{"Authorization": {header}}}, certificateOf(host))
		}
		require.NoError(t, call(t, s.For(s.HTTP), "a"))
		ticket := w.shown[0]
		require.Equal(t, "ann", check(a, "a", ticket))
		require.Empty(t, check(w.agents["b"], "b", ticket))
		for i := range len(ticket) - 1 {
			require.Empty(t, check(a, "a", ticket[:i]))
		}

		for name, c := range map[string]claims{
			"another agent has passed on the challenge": {Agent: keyOf(certificateOf("b")), Challenge: a.Challenge()},
			"the user has chosen a later time":          {Agent: keyOf(certificateOf("a")), Challenge: "9" + a.Challenge()},
		} {
			text, err := s.issue(t.Context(), c)
			require.NoError(t, err)
			require.Empty(t, check(a, "a", "Bearer "+text), name)
		}
		text, err := s.issue(t.Context(), claims{Principal: "ops", Agent: keyOf(certificateOf("a")), Challenge: a.Challenge()})
		require.NoError(t, err)
		require.Equal(t, "ann", check(a, "a", "Bearer "+text))
		_, other := newWorld(t)
		text, err = other.issue(t.Context(), claims{Agent: keyOf(certificateOf("a")), Challenge: a.Challenge()})
		require.NoError(t, err)
		require.Empty(t, check(a, "a", "Bearer "+text), "the master of another cluster")

		time.Sleep(Life + time.Second)
		require.Empty(t, check(a, "a", ticket))
	})
}

func TestClientOutlastsRestartsAndFailovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, s := newWorld(t)
		client := s.For(s.HTTP)
		for second := range 600 {
			w.masterDown = second%100 >= 90 // each attempt then waits for the frozen one, too
			if second%100 == 50 {
				w.agents["a"] = NewChecker(w.agents["a"].issuer)
			}
			require.NoError(t, call(t, client, "a"), second)
			time.Sleep(time.Second)
		}
	})
}

// Only the masters decide that an agent gets the password, and never for the user's file.
func TestWhoGetsThePassword(t *testing.T) {
	w, s := newWorld(t)
	s.PasswordIfNone = true
	require.ErrorContains(t, call(t, s.For(s.HTTP), "plain"), "--ticket-issuer")
	w.key, s.PasswordIfNone = nil, false
	require.ErrorContains(t, call(t, s.For(s.HTTP), "plain"), "--ticket-key")
	require.Empty(t, w.shown)
	s.PasswordIfNone = true
	require.NoError(t, call(t, s.For(s.HTTP), "plain"))
	require.Equal(t, []string{"Basic YW5uOnNlY3JldA=="}, w.shown)
}

// A proxy's 404 means "no tickets" only if no master issues one, or has done so before.
func TestALostRouteShowsNoPassword(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, s := newWorld(t)
		s.Masters, s.PasswordIfNone = []string{"https://unrouted", "https://slow"}, true
		client := s.For(s.HTTP)
		require.NoError(t, call(t, client, "a"))

		w.routeLost = true
		time.Sleep(2 * Life)
		err := call(t, client, "a")
		require.ErrorContains(t, err, "404")
		require.NotErrorAs(t, err, new(*mesosv1.StatusError), "that would be final")

		w.routeLost = false
		require.NoError(t, call(t, client, "a"))
		require.NotContains(t, strings.Join(w.shown, " "), "Basic")
	})
}

func TestAProxyThatPassesNoTickets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, s := newWorld(t)
		w.routeLost = true
		require.ErrorContains(t, call(t, s.For(s.HTTP), "a"), "--ticket-key")
	})
}

func TestReadKey(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)

	read := func(mark, kind string) (ed25519.PrivateKey, error) {
		file := filepath.Join(t.TempDir(), "key.pem")
		text := mark + string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return ReadKey[ed25519.PrivateKey](file)
	}

	got, err := read("\uFEFF", "PRIVATE KEY")
	require.NoError(t, err)
	require.Equal(t, key, got)

	_, err = read("", "ENCRYPTED PRIVATE KEY")
	require.ErrorContains(t, err, "remove its password")
}
