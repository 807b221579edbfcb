package mesosv1

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/msg"
)

// subscriptionBackoff is the longest time that an executor waits before it tries to connect to its agent again.
const subscriptionBackoff = 2 * time.Second

// Env returns the environment variables with the agent's address and settings for an executor. The caller must
// add the variables for the sandbox and the ids.
func (a *ExecutorAPI) Env(s agent.Start) []msg.EnvVar {
	env := []msg.EnvVar{
		{Name: "MESOS_AGENT_ENDPOINT", Value: a.server.o.Address},
		{Name: "MESOS_SLAVE_ID", Value: string(s.AgentID)},
		{Name: "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD", Value: durationText(s.ShutdownGrace)},
		{Name: "MESOS_EXECUTOR_AUTHENTICATION_TOKEN", Value: a.token(claims{s.Framework.ID, s.Executor.ID, s.Container})},
	}
	if !s.Framework.Checkpoint {
		return append(env, msg.EnvVar{Name: "MESOS_CHECKPOINT", Value: "0"})
	}
	return append(env,
		msg.EnvVar{Name: "MESOS_CHECKPOINT", Value: "1"},
		msg.EnvVar{Name: "MESOS_RECOVERY_TIMEOUT", Value: durationText(s.RecoveryTimeout)},
		msg.EnvVar{Name: "MESOS_SUBSCRIPTION_BACKOFF_MAX", Value: durationText(subscriptionBackoff)})
}

// units are the units of durations in the environment, the largest first.
var units = []struct {
	name string
	size time.Duration
}{{"weeks", 7 * 24 * time.Hour}, {"days", 24 * time.Hour}, {"hrs", time.Hour}, {"mins", time.Minute}, {"secs", time.Second},
	{"ms", time.Millisecond}, {"us", time.Microsecond}, {"ns", time.Nanosecond}}

// durationText writes a duration as Mesos does: a whole number and the largest unit that allows one, such as 15mins.
func durationText(d time.Duration) string {
	for _, unit := range units {
		if d != 0 && d%unit.size == 0 {
			return strconv.FormatInt(int64(d/unit.size), 10) + unit.name
		}
	}
	return "0ns"
}

// parseDuration reads such text, also with a fraction.
func parseDuration(text string) (time.Duration, error) {
	number := strings.TrimRight(text, "abcdefghijklmnopqrstuvwxyz")
	n, err := strconv.ParseFloat(number, 64)
	for _, unit := range units {
		if d := n * float64(unit.size); err == nil && number+unit.name == text && d >= 0 && d < math.MaxInt64 {
			return time.Duration(d), nil
		}
	}
	return 0, fmt.Errorf("%q is not a duration such as 15mins", text)
}

// claims identifies the owner of a token.
type claims struct {
	framework offer.FrameworkID
	executor  msg.ExecutorID
	container msg.ContainerID
}

// token returns a token with the claims. It ends with a code that needs the key of a.
func (a *ExecutorAPI) token(c claims) string {
	var parts []string
	for _, part := range []string{string(c.framework), string(c.executor), string(c.container)} {
		parts = append(parts, base64.RawURLEncoding.EncodeToString([]byte(part)))
	}
	text := strings.Join(parts, ".")
	code := hmac.New(sha256.New, a.key)
	code.Write([]byte(text))
	return text + "." + base64.RawURLEncoding.EncodeToString(code.Sum(nil))
}

// verify returns the claims in the token of a request, and false if the token is missing or invalid.
func (a *ExecutorAPI) verify(r *http.Request) (claims, bool) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	parts := strings.Split(token, ".")
	if !strings.EqualFold(scheme, "Bearer") || len(parts) != 4 {
		return claims{}, false
	}
	var ids [3]string
	for i := range ids {
		b, err := base64.RawURLEncoding.DecodeString(parts[i])
		if err != nil {
			return claims{}, false
		}
		ids[i] = string(b)
	}
	c := claims{offer.FrameworkID(ids[0]), msg.ExecutorID(ids[1]), msg.ContainerID(ids[2])}
	return c, hmac.Equal([]byte(a.token(c)), []byte(token))
}
