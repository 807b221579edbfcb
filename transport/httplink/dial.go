package httplink

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/internal/links"
)

// connect reaches a node by HTTP.
func (t *Transport) connect(ctx context.Context, from, to msg.Node) (io.ReadWriteCloser, error) {
	if err := t.holds.Check(string(to)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, links.ConnectTime, fmt.Errorf("no answer in %v", links.ConnectTime))
	defer cancel()
	r, err := t.request(ctx, from, to)
	if err != nil {
		return nil, links.Permanent(err)
	}
	answer, err := t.dialer.Load().RoundTrip(r)
	if links.Untrusted(err) {
		return nil, links.Permanent(err)
	}
	if err != nil {
		return nil, err
	}
	if conn, upgraded := answer.Body.(io.ReadWriteCloser); upgraded {
		version, _ := strconv.Atoi(answer.Header.Get(versionHeader))
		if err := links.CheckVersion(version); err != nil {
			conn.Close()
			return nil, err
		}
		return conn, nil
	}
	defer answer.Body.Close()
	// A node gives up only if the fault is in its own request or credentials. Other faults may be corrected while it runs.
	switch answer.StatusCode {
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusUpgradeRequired:
		return nil, links.Permanent(t.refusal(to, answer))
	}
	return nil, t.refusal(to, answer)
}

// refusal returns the error for an unexpected HTTP response, and notes its Retry-After.
func (t *Transport) refusal(peer msg.Node, answer *http.Response) error {
	refused := httpclient.ReadRefusal(answer)
	err := fmt.Errorf("%w: %w", ErrRefused, refused)
	t.holds.Add(string(peer), refused.RetryAfter, err)
	return err
}

// request asks for a link.
func (t *Transport) request(ctx context.Context, from, to msg.Node) (*http.Request, error) {
	r, err := t.newRequest(ctx, to, Path, url.Values{
		"from":   {string(from)},
		"to":     {string(to)},
		"oldest": {strconv.Itoa(links.OldestVersion)},
		"newest": {strconv.Itoa(links.NewestVersion)},
	})
	if err != nil {
		return nil, err
	}
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", upgradeName)
	return r, nil
}

// newRequest makes a request to a node's HTTP server, with this Transport's credential.
func (t *Transport) newRequest(ctx context.Context, to msg.Node, path string, query url.Values) (*http.Request, error) {
	if strings.Contains(t.cfg.Principal, ":") {
		return nil, fmt.Errorf("principal %q has a colon, which basic authentication cannot carry; choose another name", t.cfg.Principal)
	}
	u := url.URL{Scheme: "http", Host: string(to), Path: path, RawQuery: query.Encode()}
	if t.cfg.TLS != nil {
		u.Scheme = "https"
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, fmt.Errorf("%q is not an address of the form host:port: %w", to, err)
	}
	if t.cfg.Principal != "" {
		secret, _ := t.secret.Load().(string)
		r.SetBasicAuth(t.cfg.Principal, cmp.Or(secret, t.cfg.Secret))
	}
	return r, nil
}
