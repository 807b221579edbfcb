package httpclient

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhichRequestsAreRepeated(t *testing.T) {
	for _, status := range []int{301, 302, 400, 401, 403, 404, 407, 409, 410, 413, 501, 507} {
		require.True(t, Final(status) && !Busy(status), status)
	}
	for _, status := range []int{408, 429, 503} {
		require.True(t, !Final(status) && Busy(status), status)
	}
	for _, status := range []int{0, 500, 502, 504} { // the request may have had its effect
		require.True(t, !Final(status) && !Busy(status), status)
	}
}

func TestRetryAfter(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"": 0, "0": 0, "-3": 0, "soon": 0, "7": 7 * time.Second, "86400": longestWait, "99999999999999999999": longestWait,
		"Sun, 06 Nov 1994 08:49:57 GMT": 20 * time.Second, "Sun, 06 Nov 1994 08:00:00 GMT": 0, "Sun, 06 Nov 2994 08:49:57 GMT": longestWait,
	} {
		require.Equal(t, want, RetryAfter(http.Header{"Retry-After": {text}, "Date": {"Sun, 06 Nov 1994 08:49:37 GMT"}}), text)
	}
}

func TestHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h Holds
		busy := errors.New("busy")
		h.Add("a", time.Minute, busy)
		h.Add("b", 0, busy)
		time.Sleep(59 * time.Second)
		require.Equal(t, []error{busy, nil}, []error{h.Check("a"), h.Check("b")})
		time.Sleep(time.Second)
		require.NoError(t, h.Check("a"))
	})
}

func TestErrorsNameTheProxy(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/plain" {
			http.Error(w, "no such run", http.StatusGone)
			return
		}
		w.Header().Set("Server", "guard/1")
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "<html><head><TITLE>Access &amp;\n use denied</TITLE></head><body>much text</body></html>")
	}))
	defer proxy.Close()
	at := proxy.Listener.Addr().String()
	through := &http.Client{Transport: &http.Transport{Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: at, User: url.UserPassword("ann", "secret")})}}
	get := func(client *http.Client, to string) string {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, to, nil)
		require.NoError(t, err)
		answer, err := Do(client, r)
		if err != nil {
			return err.Error()
		}
		return ReadRefusal(answer).Error()
	}
	require.Equal(t, "410 Gone: no such run", get(proxy.Client(), proxy.URL+"/plain"))
	require.Equal(t, "403 Forbidden through the proxy guard/1: Access & use denied", get(proxy.Client(), proxy.URL))
	require.Equal(t, "410 Gone through the proxy "+at+": no such run", get(through, "http://m.invalid/plain"))
	require.Equal(t, "403 Forbidden through the proxy "+at+": Access & use denied; to bypass the proxy, add m.invalid to NO_PROXY", get(through, "http://m.invalid/"))
	require.Equal(t, `Get "https://m.invalid": through the proxy `+at+": Forbidden; to bypass the proxy, add m.invalid to NO_PROXY", get(through, "https://m.invalid"))
}
