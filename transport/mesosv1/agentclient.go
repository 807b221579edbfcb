package mesosv1

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/internal/protocol/httpclient"
	"github.com/proffer-go/proffer/internal/task/output"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// AgentClient reads the files of tasks from an agent's API.
type AgentClient struct {
	URL            string // of the agent, such as http://127.0.0.1:5051
	HTTP           Doer   // nil: as in Client
	User, Password string // for basic authentication; User "" sends none
	// Timeout is how long a request may wait for an answer, or for more of it. 0: 30 seconds.
	Timeout time.Duration
	// KeepWaiting, if set, is asked with the last error before Copy gives up on the agent. So Copy can outlast an upgrade of the agent
	// after the task's end.
	KeepWaiting func(error) bool
}

// ReadFile reads up to MaxRead bytes from offset on, and returns the size of the file, too. See Sandboxes for name. The error wraps
// ErrNoFile if the file does not exist, ErrSilent after the timeout, and a *StatusError if the agent refuses.
func (c *AgentClient) ReadFile(ctx context.Context, name string, offset int64) (data []byte, size int64, err error) {
	call := agentCall{kind: "READ_FILE", path: name, offset: offset}
	body, err := wire.Encode(nil, wire.Form{}, call.fields)
	if err != nil {
		return nil, 0, err
	}
	r, err := newCall(ctx, strings.TrimSuffix(c.URL, "/")+"/api/v1", wire.JSON, body)
	if err != nil {
		return nil, 0, err
	}
	a, err := c.do(r)
	if err != nil {
		return nil, 0, err
	}
	defer a.Body.Close()
	switch a.StatusCode {
	case http.StatusOK:
	case http.StatusNotFound:
		return nil, 0, fmt.Errorf("%w: %q", ErrNoFile, name)
	default:
		return nil, 0, agentRefusal(statusError(a))
	}
	const room = 2*MaxRead + 4096 // base64 takes 4 bytes for 3
	text, err := io.ReadAll(io.LimitReader(a.Body, room))
	if err != nil {
		return nil, 0, err
	}
	err = wire.Decode(text, func(o *wire.Object) {
		wire.Message(o, "read_file", wire.Must, func(o *wire.Object) { fileData(o, &data, &size) })
	})
	if err != nil {
		return nil, 0, fmt.Errorf("the agent's answer cannot be read: %w", err)
	}
	return data, size, nil
}

// readOutput returns output.ErrNoRecord if the agent cannot serve the file as a stream. An unroutedError comes from a proxy, or from an
// agent of Mesos.
func (c *AgentClient) readOutput(ctx context.Context, name string, offset int64) (p output.Part, err error) {
	query := url.Values{"path": {name}, "offset": {strconv.FormatInt(offset, 10)}}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(c.URL, "/")+outputPath+"?"+query.Encode(), nil)
	if err != nil {
		return p, err
	}
	a, err := c.do(r)
	if err != nil {
		return p, err
	}
	defer a.Body.Close()
	if a.StatusCode != http.StatusOK {
		switch refused := statusError(a); {
		case refused.Code == http.StatusConflict, refused.Code == http.StatusNotFound && refused.hasCause(httpclient.CauseAgentPath):
			return p, output.ErrNoRecord
		case refused.Code == http.StatusNotFound && a.Header.Get(offsetHeader) == "":
			return p, unroutedError{fmt.Errorf("the request to the agent gets %w", refused)}
		case refused.Code == http.StatusNotFound:
			return p, fmt.Errorf("%w: %q", ErrNoFile, name)
		default:
			return p, agentRefusal(refused)
		}
	}
	for header, v := range map[string]*int64{offsetHeader: &p.Offset, sizeHeader: &p.Size, droppedHeader: &p.Dropped} {
		if *v, err = strconv.ParseInt(a.Header.Get(header), 10, 64); err != nil {
			return p, fmt.Errorf("%w: the agent's answer has no number in %s", ErrMalformed, header)
		}
	}
	p.Data, err = io.ReadAll(io.LimitReader(a.Body, MaxRead))
	return p, err
}

// agentRefusal says who has refused a request.
func agentRefusal(refused *StatusError) error {
	if refused.Proxy != "" {
		return fmt.Errorf("the request to the agent gets %w", refused)
	}
	return fmt.Errorf("the agent answers %w", refused)
}

func (c *AgentClient) timeout() time.Duration { return cmp.Or(max(c.Timeout, 0), defaultTimeout) }

func (c *AgentClient) do(r *http.Request) (*http.Response, error) {
	if c.User != "" {
		r.SetBasicAuth(c.User, c.Password)
	}
	return doWithin(cmp.Or[Doer](c.HTTP, httpclient.Default()), r, c.timeout())
}
