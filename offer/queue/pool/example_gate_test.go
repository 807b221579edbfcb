package pool_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"time"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/queue"
	"github.com/proffer-go/proffer/offer/queue/pool"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// gate lets 2 requests run at a time. The others wait, each for at most a second.
func gate(next http.HandlerFunc) http.HandlerFunc {
	p, err := pool.New(queue.Config{MaxJobs: 1000})
	if err == nil {
		err = p.AddAgent(offer.AgentSpec{ID: "server", Total: resource.MustParse("cpus:2")})
	}
	if err != nil {
		log.Fatal(err)
	}
	seat := resource.MustParse("cpus:1")

	return func(w http.ResponseWriter, r *http.Request) {
		// Read the body before waiting: unread bodies stall HTTP/2 connections, and hide that a client has gone.
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 4<<20))
		if errors.As(err, new(*http.MaxBytesError)) {
			http.Error(w, "the body exceeds 4 MiB", http.StatusRequestEntityTooLarge)
			return
		} else if err != nil {
			http.Error(w, "incomplete body", http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))

		wait, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()

		tenant := role.Name("t" + url.PathEscape(r.Header.Get("Tenant")))
		err = p.Do(wait, queue.Job{Role: tenant, Needs: seat}, func(context.Context, queue.Start) error {
			next(w, r) // r keeps its own context
			return nil
		})

		switch {
		case errors.Is(err, queue.ErrTooMany):
			http.Error(w, "too many requests", http.StatusTooManyRequests)
		case errors.Is(err, queue.ErrJob):
			http.Error(w, "invalid tenant", http.StatusBadRequest)
		case err != nil:
			http.Error(w, "overloaded", http.StatusServiceUnavailable)
		}
	}
}

func Example_gate() {
	done := make(chan struct{})
	handler := gate(func(http.ResponseWriter, *http.Request) { <-done })

	// A server would pass handler to http.ListenAndServe.
	codes := make(chan int)
	for range 3 {
		go func() {
			w := httptest.NewRecorder()
			handler(w, httptest.NewRequest("GET", "/", nil))
			codes <- w.Code
		}()
	}

	fmt.Println("without a seat:", <-codes)
	close(done)
	fmt.Println("with a seat:", <-codes, <-codes)
	// Output:
	// without a seat: 503
	// with a seat: 200 200
}
