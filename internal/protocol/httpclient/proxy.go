package httpclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Doer sends a request.
type Doer interface {
	Do(r *http.Request) (*http.Response, error)
}

// proxyKey finds the host and port of a request's proxy in its context.
type proxyKey struct{}

// Do sends a request. If it goes through a proxy, the error or the answer's Refusal names the proxy.
func Do(d Doer, r *http.Request) (*http.Response, error) {
	proxy := proxyOf(d, r)
	if proxy == "" {
		return d.Do(r)
	}
	answer, err := d.Do(r.WithContext(context.WithValue(r.Context(), proxyKey{}, proxy)))
	if failed, ok := errors.AsType[*url.Error](err); ok && !strings.Contains(failed.Err.Error(), Through(proxy)) {
		failed.Err = fmt.Errorf("%s: %w; %s", Through(proxy), failed.Err, Bypass(r.URL.Hostname()))
	}
	return answer, err
}

// proxyOf returns the host and port of the proxy that d chooses for r, or "". It leaves out the proxy's password.
func proxyOf(d Doer, r *http.Request) string {
	client, ok := d.(*http.Client)
	if !ok {
		return ""
	}
	if t, ok := cmp.Or(client.Transport, http.DefaultTransport).(*http.Transport); ok && t.Proxy != nil {
		if proxy, _ := t.Proxy(r); proxy != nil { // the request reports an error
			return proxy.Host
		}
	}
	return ""
}

// Through returns the words that name a proxy in an error.
func Through(proxy string) string { return "through the proxy " + proxy }

// Bypass returns the cure for a proxy that does not reach a host.
func Bypass(host string) string { return "to bypass the proxy, add " + host + " to NO_PROXY" }

// Refusal is an answer with an error status. It has the fields of mesosv1.StatusError.
type Refusal struct {
	Code       int
	Text       string
	RetryAfter time.Duration
	Proxy      string
	Cause      string
}

var title = regexp.MustCompile(`(?is)<title>(.*?)</title>`)

// ReadRefusal reads an answer with an error status, and closes it.
func ReadRefusal(answer *http.Response) *Refusal {
	body, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10)) // after an error, report the part that was read
	answer.Body.Close()
	r := &Refusal{Code: answer.StatusCode, Text: strings.TrimSpace(strings.ToValidUTF8(string(body), "")), RetryAfter: RetryAfter(answer.Header)}
	r.Cause = answer.Header.Get(CauseHeader)
	if strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html") { // masters and agents refuse in plain text
		page := title.FindStringSubmatch(r.Text)
		r.Text, r.Proxy = "", cmp.Or(answer.Header.Get("Server"), "(unnamed)")
		if page != nil && !strings.Contains(page[1], strconv.Itoa(r.Code)) {
			r.Text = strings.Join(strings.Fields(html.UnescapeString(page[1])), " ")
		}
	}
	if answer.Request == nil {
		return r
	}
	if proxy, ok := answer.Request.Context().Value(proxyKey{}).(string); ok {
		if r.Proxy != "" || r.Text == "" {
			r.Text = strings.TrimPrefix(r.Text+"; "+Bypass(answer.Request.URL.Hostname()), "; ")
		}
		r.Proxy = proxy
	}
	return r
}

// Error returns the status, the proxy and the text.
func (r *Refusal) Error() string {
	status := fmt.Sprintf("%d %s", r.Code, http.StatusText(r.Code))
	if r.Proxy == "" {
		return status + ": " + r.Text
	}
	return strings.TrimSuffix(status+" "+Through(r.Proxy)+": "+r.Text, ": ")
}
