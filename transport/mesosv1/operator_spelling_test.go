package mesosv1_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// recorder returns a function that posts to a master. It reports whether the call has reached the master's machine.
func recorder(t *testing.T) func(path, content, body string) (status int, text string, reached msg.OperatorCall) {
	var got msg.OperatorCall
	c := newCluster(t, "cpus:1", mesosv1.Options{Ask: func(_ context.Context, _ string, call msg.OperatorCall) (master.Result, error) {
		got = call
		return nil, nil
	}})
	return func(path, content, body string) (int, string, msg.OperatorCall) {
		got = nil
		answer, err := http.Post(c.URL+path, content, strings.NewReader(body))
		require.NoError(t, err)
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		return answer.StatusCode, string(text), got
	}
}

// Each name of each call is misspelt in turn. The call must change nothing, and the answer must have the right name.
func TestAMisspeltFieldRemovesNothing(t *testing.T) {
	const machine = `{"hostname":"h","ip":"10.0.0.1"}`
	const windows = `{"windows":[{"machine_ids":[` + machine + `],"unavailability":{"start":{"nanoseconds":1},"duration":{"nanoseconds":2}}}]}`
	const reserved = `[{"name":"cpus","type":"SCALAR","scalar":{"value":1},"reservations":[{"type":"DYNAMIC","role":"db","principal":"p"}]}]`
	post, name := recorder(t), regexp.MustCompile(`"([a-z_]{4,})":`)
	for _, c := range [][2]string{
		{"/api/v1", `{"type":"UPDATE_QUOTA","update_quota":{"force":true,"quota_configs":[{"role":"a","guarantees":{"x":{"value":1}},"limits":{"x":{"value":2}}}]}}`},
		{"/api/v1", `{"type":"UPDATE_MAINTENANCE_SCHEDULE","update_maintenance_schedule":{"schedule":` + windows + `}}`},
		{"/api/v1", `{"type":"STOP_MAINTENANCE","stop_maintenance":{"machines":[` + machine + `]}}`},
		{"/api/v1", `{"type":"DRAIN_AGENT","drain_agent":{"agent_id":{"value":"a"},"max_grace_period":{"seconds":60},"mark_gone":true}}`},
		{"/api/v1", `{"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":[{"role":"a","weight":2}]}}`},
		{"/api/v1", `{"type":"UNRESERVE_RESOURCES","wait":true,"unreserve_resources":{"agent_id":{"value":"a"},"resources":` + reserved + `}}`},
		{"/maintenance/schedule", windows},
		{"/machine/down", `[` + machine + `]`},
		{"/quota", `{"role":"a","force":true,"guarantee":[]}`},
	} {
		path, good := c[0], c[1]
		status, text, _ := post(path, "application/json", good)
		require.Equal(t, http.StatusOK, status, text)
		for _, at := range name.FindAllStringSubmatchIndex(good, -1) {
			right := good[at[2]:at[3]]
			for _, wrong := range []string{right[:len(right)-1], right + "s", strings.ToUpper(right), right[1:2] + right[:1] + right[2:]} {
				if wrong == "reservation" {
					continue // a field of the older format
				}
				body := good[:at[2]] + wrong + good[at[3]:]
				status, text, reached := post(path, "application/json", body)
				require.Equal(t, http.StatusBadRequest, status, body)
				require.Nil(t, reached, body)
				require.Contains(t, strings.Replace(text, `"`+wrong+`"`, "", 1), right, body)
			}
		}
	}
	status, text, _ := post("/api/v1", "application/json", `{"type":"UPDATE_QUOTA","update_quota":{"quota_configs":[{"role":"a","maximum":{}}]}}`)
	require.Equal(t, http.StatusBadRequest, status)
	require.Contains(t, text, "guarantees, limits")
	status, _, _ = post("/api/v1", "application/json", `{"type":"TEARDOWN","comment":"x","teardown":{"framework_id":{"value":"f"}}}`)
	require.Equal(t, http.StatusOK, status, "other calls may have fields of their own")
}

func TestAnUnknownFieldInProtobufRemovesNoQuota(t *testing.T) {
	post := recorder(t)
	field := func(n protowire.Number, value string) string {
		return string(protowire.AppendString(protowire.AppendTag(nil, n, protowire.BytesType), value))
	}
	for extra, want := range map[string]int{"": http.StatusOK, field(4, field(1, "cpus")): http.StatusBadRequest, "\x10\x05": http.StatusBadRequest} {
		status, text, _ := post("/api/v1", "application/x-protobuf", "\x08\x24"+field(20, field(2, field(1, "a")+extra)))
		require.Equal(t, want, status, text)
		require.Equal(t, extra != "", strings.Contains(text, "guarantees"), text)
	}
}

func TestOlderPathsCanWaitForTheAgent(t *testing.T) {
	post := recorder(t)
	for wait, want := range map[string]int{"": http.StatusAccepted, "&wait=true": http.StatusOK, "&wait=yes": http.StatusBadRequest} {
		status, text, call := post("/reserve", "application/x-www-form-urlencoded", "slaveId=a&resources=[]"+wait)
		require.Equal(t, want, status, text)
		change, _ := call.(msg.ChangeAgent)
		require.Equal(t, want == http.StatusOK, change.Wait)
	}
}

func TestOnlyHealthNeedsNoPassword(t *testing.T) {
	served := mesosv1.Access{Credentials: []mesosv1.Credential{{Principal: "a", Secret: "b"}}}.Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for request, want := range map[string]int{"GET /health": 200, "HEAD /master/health": 200, "POST /health": 401, "GET /health/../state": 401, "GET /healthy": 401} {
		method, path, _ := strings.Cut(request, " ")
		w := httptest.NewRecorder()
		served.ServeHTTP(w, httptest.NewRequest(method, path, nil))
		require.Equal(t, want, w.Code, request)
	}
}
