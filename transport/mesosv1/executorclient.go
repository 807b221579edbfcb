package mesosv1

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"

	"github.com/proffer-go/proffer/offer"
	driver "github.com/proffer-go/proffer/offer/framework"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
	"github.com/proffer-go/proffer/transport/host"
	"github.com/proffer-go/proffer/transport/mesosv1/internal/wire"
)

// ErrEnvironment means that no agent has started this program as an executor.
var ErrEnvironment = errors.New("mesosv1: not the environment of an executor")

// RunExecutor runs e in a program that an agent has started as an executor. It reads the agent's address from the environment, and uses
// HTTP. It returns when host.RunExecutor would. If the environment is not an executor's, the error wraps ErrEnvironment.
func RunExecutor(ctx context.Context, e driver.Executor, opts ...host.Option) error {
	return ExecutorClient{}.Run(ctx, e, opts...)
}

// ExecutorClient is [RunExecutor] with options.
type ExecutorClient struct {
	HTTP Doer // nil: an *http.Client of its own
}

// Run is RunExecutor.
func (c ExecutorClient) Run(ctx context.Context, e driver.Executor, opts ...host.Option) error {
	for _, name := range []string{"MESOS_AGENT_ENDPOINT", "MESOS_FRAMEWORK_ID", "MESOS_EXECUTOR_ID", "MESOS_DIRECTORY"} {
		if os.Getenv(name) == "" {
			return fmt.Errorf("%w: %s is not set; launch a task with this program as the command of its executor", ErrEnvironment, name)
		}
	}
	a := agentCalls{http: cmp.Or[Doer](c.HTTP, &http.Client{Transport: &http.Transport{}}),
		url: "http://" + os.Getenv("MESOS_AGENT_ENDPOINT") + "/api/v1/executor", token: os.Getenv("MESOS_EXECUTOR_AUTHENTICATION_TOKEN"),
		framework: offer.FrameworkID(os.Getenv("MESOS_FRAMEWORK_ID")), executor: msg.ExecutorID(os.Getenv("MESOS_EXECUTOR_ID"))}
	if client, ok := a.http.(*http.Client); ok {
		defer client.CloseIdleConnections()
	}
	cfg := driver.ExecutorConfig{Agent: "agent", Framework: a.framework, Executor: a.executor,
		Container:  msg.ContainerID(path.Base(filepath.ToSlash(os.Getenv("MESOS_DIRECTORY")))), // each run has its own directory
		Checkpoint: os.Getenv("MESOS_CHECKPOINT") == "1"}
	if text := os.Getenv("MESOS_RECOVERY_TIMEOUT"); text != "" && cfg.Checkpoint {
		var err error
		if cfg.Recovery, err = parseDuration(text); err != nil {
			return fmt.Errorf("%w: MESOS_RECOVERY_TIMEOUT: %w", ErrEnvironment, err)
		}
	}
	return host.RunExecutor(ctx, a, cfg, e, opts...)
}

// agentCalls is the transport of an executor. It reaches only the executor's agent.
type agentCalls struct {
	http       Doer
	url, token string
	framework  offer.FrameworkID
	executor   msg.ExecutorID
}

// Open opens the executor's port.
func (a agentCalls) Open(_ context.Context, _ msg.Node, in transport.Inbox) (transport.Port, error) {
	return newClientPort(in, func(func(msg.Message)) caller { return a.call }), nil
}

func (a agentCalls) call(ctx context.Context, call msg.Message) (nextEvent, error) {
	answer, err := a.post(ctx, call)
	if err != nil {
		return nil, err
	}
	if _, ok := call.(msg.SubscribeExecutor); !ok {
		answer.Close()
		return nil, nil
	}
	records := bufio.NewReader(answer)
	return func() (msg.Message, error) {
		b, err := readRecord(records)
		if err != nil {
			answer.Close()
			return nil, fmt.Errorf("mesosv1: the subscription ended: %w", err)
		}
		return wire.DecodeExecutorEvent(wire.JSON, b)
	}, nil
}

// post makes a call and returns the body of its answer.
func (a agentCalls) post(ctx context.Context, call msg.Message) (io.ReadCloser, error) {
	c := wire.ExecutorCall{Framework: a.framework, Executor: a.executor, Body: call}
	body, err := c.Encode(wire.JSON)
	if err != nil {
		return nil, err
	}
	r, err := newCall(ctx, a.url, wire.JSON, body)
	if err != nil {
		return nil, err
	}
	if a.token != "" {
		r.Header.Set("Authorization", "Bearer "+a.token)
	}
	answer, err := a.http.Do(r)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode/100 != 2 {
		return nil, fmt.Errorf("%w: %s", ErrRefused, errorText(answer))
	}
	return answer.Body, nil
}
