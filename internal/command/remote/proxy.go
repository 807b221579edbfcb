package remote

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/url"
	"slices"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// httpClient returns a client that keeps up to idle connections to a server. cfg may be nil.
//
// The client uses the proxy of HTTP_PROXY or HTTPS_PROXY, unless NO_PROXY matches the host of the request or one of the server's other
// names. NO_PROXY usually lists domains, but the cluster names its agents and its leader by their addresses.
func httpClient(cfg *tls.Config, idle int, otherNames func(*url.URL) []string) *http.Client {
	t := httpclient.WithPings(http.DefaultTransport.(*http.Transport))
	t.TLSClientConfig, t.MaxIdleConnsPerHost = cfg.Clone(), idle // a Transport changes its configuration
	t.Proxy = func(r *http.Request) (*url.URL, error) {
		proxy, err := http.ProxyFromEnvironment(r)
		if proxy != nil && slices.ContainsFunc(otherNames(r.URL), func(host string) bool { return needsNoProxy(r.URL.Scheme, host) }) {
			return nil, nil
		}
		return proxy, err
	}
	t.OnProxyConnectResponse = func(_ context.Context, proxy *url.URL, connect *http.Request, answer *http.Response) error {
		if answer.StatusCode == http.StatusOK {
			return nil
		}
		return &mesosv1.StatusError{Code: answer.StatusCode, Text: httpclient.Bypass((&url.URL{Host: connect.Host}).Hostname()),
			RetryAfter: httpclient.RetryAfter(answer.Header), Proxy: proxy.Host}
	}
	return &http.Client{Transport: t}
}

func needsNoProxy(scheme, host string) bool {
	proxy, err := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: scheme, Host: host}})
	return proxy == nil && err == nil
}

// leaderNames returns the names that the user may have given to a master. A redirect may lead to any of the masters, by another name.
func (r *Cluster) leaderNames(to *url.URL) (names []string) {
	for _, master := range r.Masters {
		if u, err := url.Parse(master); err == nil {
			names = append(names, u.Host)
		}
	}
	if slices.Contains(names, to.Host) {
		return nil
	}
	return names
}
