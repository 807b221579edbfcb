package main_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer"
	"github.com/proffer-go/proffer/internal/test/long"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/batch"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/console"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// This file has the code of docs/workers.md.

const shout proffer.Func[string, string] = "shout"

func upper(_ context.Context, text string) (string, error) { return strings.ToUpper(text), nil }

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func runServer(ctx context.Context, address, secret, dir string, requests net.Listener) error {
	secure, err := proffer.SecretTLS(secret)
	must(err)
	c, err := proffer.Start(proffer.Config{Listen: address, TLS: secure, Dir: dir})
	must(err)
	defer c.Close()

	mux := http.NewServeMux()
	mux.HandleFunc("/shout", func(w http.ResponseWriter, r *http.Request) {
		result, err := shout.Do(r.Context(), c.Jobs(), queue.Job{Role: "ann"}, r.FormValue("text"))
		if err != nil {
			http.Error(w, "the job has failed", http.StatusInternalServerError)
			return
		}
		json.NewEncoder(w).Encode(result)
	})
	web := &http.Server{Handler: mux}
	go web.Serve(requests)
	failure := c.Wait(ctx)

	grace, cancel := context.WithTimeout(context.Background(), 25*time.Second)
	defer cancel()
	return errors.Join(failure, web.Shutdown(grace))
}

func runWorker(ctx context.Context, address, secret, name string) error {
	secure, err := proffer.SecretTLS(secret)
	must(err)
	c, err := proffer.Join(address, secure)
	must(err)
	defer c.Close()

	_, err = c.AddAgent(proffer.Agent{Name: name}, shout.Executor(upper))
	must(err)
	return c.Wait(ctx)
}

func TestServerAndWorkerOfTheManual(t *testing.T) {
	long.OrRace(t)
	requests, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)

	address := freeAddress(t)
	secret := rand.Text()
	dir := t.TempDir()

	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	ended := make(chan error, 2)
	go func() { ended <- runServer(ctx, address, secret, dir, requests) }()
	go func() { ended <- runWorker(ctx, address, secret, "worker-1") }()
	require.Equal(t, `200 "HELLO"`, <-request("GET", "http://"+requests.Addr().String()+"/shout?text=hello"))

	stop()
	require.NoError(t, <-ended)
	require.NoError(t, <-ended)
}

func TestShout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := proffer.Start(proffer.Config{})
		must(err)
		defer c.Close()
		_, err = c.AddAgent(proffer.Agent{Name: "test", Resources: "cpus:4"}, shout.Executor(upper))
		must(err)

		if got, err := shout.Do(t.Context(), c.Jobs(), queue.Job{}, "hi"); got != "HI" {
			t.Fatal(got, err)
		}
	})
}

type row struct {
	id     queue.JobID
	tenant role.Name
	text   string
	finish func(string, error)
}

func TestRecipesOfTheManual(t *testing.T) {
	ctx := t.Context()
	check := must

	const shout proffer.Func[string, string] = "shout"

	c, err := proffer.Start(proffer.Config{})
	check(err)
	defer c.Close()
	_, err = c.AddAgent(proffer.Agent{Name: "worker-1"}, shout.Executor(upper))
	check(err)
	result, err := shout.Do(ctx, c.Jobs(), queue.Job{Role: "ann"}, "hello")
	require.NoError(t, err)
	require.Equal(t, "HELLO", result)

	must(c.SetWeight(ctx, "ann", 3))
	must(c.SetQuota(ctx, "bob", "", "cpus:2")) // no guarantee, and a limit

	var stored string
	unfinished := []row{{"order-17", "bob", "durable", func(result string, _ error) { stored = result }}}

	var calls sync.WaitGroup
	for _, r := range unfinished {
		calls.Go(func() {
			result, err := shout.Do(context.Background(), c.Jobs(), queue.Job{ID: r.id, Role: r.tenant}, r.text)
			if !errors.Is(err, batch.ErrEnded) && !errors.Is(err, queue.ErrTooMany) {
				r.finish(result, err)
			}
		})
	}
	calls.Wait()
	require.Equal(t, "DURABLE", stored)

	mux := http.NewServeMux()
	password := rand.Text()

	page := console.Embed(c.Master(), console.Options{})
	defer page.Close()
	login := mesosv1.Access{Credentials: []mesosv1.Credential{{Principal: "admin", Secret: password}}}
	mux.Handle("/admin/", http.StripPrefix("/admin", login.Protect(page)))

	for given, status := range map[string]int{password: http.StatusOK, "wrong": http.StatusUnauthorized} {
		r := httptest.NewRequest("GET", "/admin/metrics?zeros=false", nil)
		r.SetBasicAuth("admin", given)

		answer := httptest.NewRecorder()
		mux.ServeHTTP(answer, r)
		require.Equal(t, status, answer.Code)
	}
}
