package attach

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/term"
)

// ErrNotStarted means that the agent has ended the connection without starting the command. No input was read.
var ErrNotStarted = errors.New("the agent has not started the command")

// ErrLost means that the connection has ended before the output.
var ErrLost = errors.New("lost the connection to the agent")

// Client is the side of proffer run, for one command. It may try several agents, until one starts the command.
type Client struct {
	// Interrupted is closed when a signal ends the run. From then on, the command gets no end of its input. Set it before Run.
	Interrupted <-chan struct{}

	secret   string
	in       io.Reader
	terminal *os.File    // in, if the command gets a terminal
	used     atomic.Bool // a command has started, so a part of the input may be gone
	raw      rawMode
}

// NewClient returns a client whose command reads in through a pipe.
func NewClient(in io.Reader) *Client { return &Client{secret: rand.Text(), in: in} }

// NewTerminalClient returns a client whose command gets a terminal. It returns false if in is not one.
func NewTerminalClient(in io.Reader) (*Client, bool) {
	c := NewClient(in)
	c.terminal, _ = in.(*os.File)
	return c, c.terminal != nil && term.IsTerminal(int(c.terminal.Fd()))
}

// Digest returns what the task must have of the client's secret.
func (c *Client) Digest() string { return digestOf(c.secret) }

// HasTerminal reports whether the command gets a terminal.
func (c *Client) HasTerminal() bool { return c.terminal != nil }

// Message prepares lines for the user's terminal. In raw mode, it does not return to the first column by itself.
func (c *Client) Message(lines []byte) []byte {
	if !c.raw.isActive() {
		return lines
	}
	return bytes.ReplaceAll(lines, []byte("\n"), []byte("\r\n"))
}

// Agent is the agent of a task.
type Agent struct {
	URL string
	Do  func(*http.Request) (*http.Response, error) // it adds the login
}

// Run connects to the command of a task, and copies its input and output until the output ends. It waits until the agent has the task, or
// until over is closed. The user's terminal is in raw mode only while the command runs.
func (c *Client) Run(ctx context.Context, a Agent, t Task, over <-chan struct{}, outs [2]io.Writer) error {
	if c.used.Load() {
		return errors.New("an earlier attempt has read a part of the input")
	}
	conn, err := c.connect(ctx, a, t, over)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer conn.Close()
	context.AfterFunc(ctx, func() { conn.Close() })
	k, notice, err := conn.receive()
	if err != nil || k != started {
		return ErrNotStarted
	}
	c.used.Store(true)
	if c.HasTerminal() {
		defer beforeCrash(c.Restore)()
		if err := c.raw.begin(c.terminal); err != nil {
			return fmt.Errorf("your terminal: %w", err)
		}
		defer c.Restore()
		go c.sendSizes(ctx, conn)
	}
	if len(notice) > 0 {
		_, _ = outs[1].Write(notice)
	}
	go conn.keepAlive(ctx.Done())
	ahead := make(chan struct{}, window)
	go func() {
		if err := c.sendInput(ctx, conn, ahead); err != nil {
			cancel(fmt.Errorf("standard input: %w", err))
		}
	}()
	err = receiveOutput(conn, outs, ahead)
	if errors.Is(err, ErrLost) && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// connectPatience limits the wait for an answer of the agent.
const connectPatience = 30 * time.Second

func (c *Client) connect(ctx context.Context, a Agent, t Task, over <-chan struct{}) (*conn, error) {
	query := url.Values{"framework": {t.Framework}, "task": {t.ID}}
	if c.HasTerminal() {
		s := c.size()
		query.Set("rows", strconv.Itoa(int(s.rows)))
		query.Set("columns", strconv.Itoa(int(s.columns)))
	}
	for pause := time.Millisecond; ; pause = min(2*pause, time.Second/2) {
		conn, err := c.request(ctx, a, query)
		if !errors.Is(err, ErrNotStarted) {
			return conn, err
		}
		select {
		case <-time.After(pause):
		case <-over:
			return nil, err
		}
	}
}

// request returns ErrNotStarted if the command does not wait yet. So it does for an agent that lacks a field of the Setup, which refuses the task soon.
func (c *Client) request(ctx context.Context, a Agent, query url.Values) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectPatience)
	defer cancel() // an upgraded connection outlasts it
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(a.URL, "/")+Path+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	r.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {protocol}, secretHeader: {c.secret}}
	answer, err := a.Do(r)
	if failure, ok := errors.AsType[*url.Error](err); ok {
		err = failure.Err // the URL says nothing to users
	}
	if err != nil {
		return nil, fmt.Errorf("cannot connect to the agent: %w", err)
	}
	if socket, ok := answer.Body.(io.ReadWriteCloser); ok && answer.StatusCode == http.StatusSwitchingProtocols {
		return newConn(socket, socket), nil
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 500))
	if answer.StatusCode == http.StatusNotFound {
		return nil, ErrNotStarted
	}
	return nil, fmt.Errorf("the agent answers %s: %s", answer.Status, bytes.TrimSpace(text))
}

// size returns the size of the user's terminal. 0 means unknown, also for the command.
func (c *Client) size() size {
	columns, rows, err := term.GetSize(int(c.terminal.Fd()))
	if err != nil {
		columns, rows, _ = term.GetSize(int(os.Stdout.Fd())) // Windows tells it only for the output
	}
	return size{uint16(rows), uint16(columns)}
}

// Restore ends the raw mode of the user's terminal, or prevents it. Call it if the program ends before Run has returned. c may be nil.
func (c *Client) Restore() {
	if c != nil {
		c.raw.end()
	}
}

func (c *Client) sendSizes(ctx context.Context, to *conn) {
	changed := make(chan os.Signal, 1)
	notifyOfResize(changed)
	defer signal.Stop(changed)
	for to.send(resize, c.size().bytes()) == nil {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// sendInput returns an error only if the input cannot be read. ahead has an item for each frame that is not confirmed.
func (c *Client) sendInput(ctx context.Context, to *conn, ahead chan<- struct{}) error {
	for data := make([]byte, maxData); ; {
		select {
		case ahead <- struct{}{}:
		case <-ctx.Done():
			return nil
		}
		n, err := c.in.Read(data)
		if to.send(input, data[:n]) != nil {
			return nil
		}
		if errors.Is(err, io.EOF) && !c.HasTerminal() {
			if c.inputIsComplete() {
				_ = to.send(endOfInput, nil) // an error: receiveOutput notices it
			}
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// inputIsComplete reports whether no signal comes with the end of the input. Ctrl-C also ends the writer of a pipe, and that end often
// arrives before this program's own signal. It waits in steps, so that one stall of a busy machine cannot use up the whole wait.
func (c *Client) inputIsComplete() bool {
	const steps, step = 20, 5 * time.Millisecond
	for i := 0; i < steps && c.Interrupted != nil; i++ {
		select {
		case <-c.Interrupted:
			return false
		case <-time.After(step):
		}
	}
	return true
}

func receiveOutput(from *conn, outs [2]io.Writer, ahead <-chan struct{}) error {
	for {
		k, data, err := from.receive()
		if err != nil {
			return ErrLost
		}
		switch k {
		case stdout:
			_, err = outs[0].Write(data)
		case stderr:
			_, err = outs[1].Write(data)
		case taken:
			select {
			case <-ahead:
			default:
				err = errProtocol
			}
		case endOfOutput:
			return nil
		}
		if err != nil {
			return err
		}
	}
}
