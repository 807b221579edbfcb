//go:build unix

package command

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/user"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/msg"
)

// The commands never ask for the whole state. An older master sends it anyway, and they print the same.
func TestCommandsAskOnlyForWhatTheyNeed(t *testing.T) {
	long.OrRace(t)
	l := newLab(t, 1)
	l.start("proffer run first", "a")
	l.start("proffer run second", "b", "c")
	me, err := user.Current()
	require.NoError(t, err)
	target, err := url.Parse(l.url)
	require.NoError(t, err)
	var older atomic.Bool
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		if r.SetURL(target); r.In.Method == http.MethodGet { // for submitted runs
			return
		}
		var call map[string]any
		assert.NoError(t, json.NewDecoder(r.In.Body).Decode(&call))
		assert.Equal(t, call["type"] == "GET_STATE", call["only"] != nil, call)
		if older.Load() {
			delete(call, "only")
		}
		body, _ := json.Marshal(call)
		r.Out.Method, r.Out.Body, r.Out.ContentLength = http.MethodPost, io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}})
	defer proxy.Close()
	l.url = proxy.URL
	all := map[msg.TaskID]string{"a": "running", "b": "running", "c": "running"}
	for _, is := range []bool{false, true} {
		older.Store(is)
		require.Equal(t, all, l.states("ps --role lab --user "+me.Username))
		require.Empty(t, l.states("ps --role lab/ml"))
		require.Empty(t, l.states("ps --all --user nobody-at-all"))
		require.Contains(t, l.do("why second"), "c is running")
		require.NotContains(t, l.do("why 0000"), "c is running")
		require.NotContains(t, l.do("logs first"), "end")
		l.fails("ann", "kill b", cli.ExitFail, "only one command")
		l.fails("ann", "why irst", cli.ExitFail, "no task or framework")
	}
	l.fails("ann", "ps --role a//b", cli.ExitUsage, "ROLE")
}

// A run may outlast its last task, for example if its client has died with the task's machine.
func TestWhyTellsTheEndOfAnIdleRun(t *testing.T) {
	l := newLab(t, 1)
	l.start("proffer run job", "a")
	l.end("a")
	require.Eventually(t, func() bool { return strings.HasPrefix(l.do("why job"), "a finished on ") }, time.Minute, 10*time.Millisecond)
}
