package pool_test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The gate of docs/gate.md spares small tenants in a flood, whatever their names are. Work may outlast the bound on the wait.
func TestGateSparesSmallTenants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := gate(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(300 * time.Millisecond)
			if r.Context().Err() != nil {
				w.WriteHeader(http.StatusInternalServerError)
			}
		})
		send := func(tenant string, codes chan int) {
			w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
			r.Header.Set("Tenant", tenant)
			go func() {
				handler(w, r)
				codes <- w.Code
			}()
			time.Sleep(time.Microsecond)
		}

		flood, small := make(chan int, 1100), make(chan int, 100)
		send(strings.Repeat("x", 10_000), small)
		require.Equal(t, http.StatusBadRequest, <-small)

		for range 1100 {
			send("flood", flood)
		}
		names := []string{"", "Acme Corp", "-x7", "https://example.com/u/1"}
		for _, name := range names {
			send(name, small)
		}

		for range names {
			require.Equal(t, http.StatusOK, <-small)
		}
		got := map[int]int{}
		for range 1100 {
			got[<-flood]++
		}

		// 8 requests start within a second, and 1,000 find a place. The small tenants have 4 of each.
		require.Equal(t, map[int]int{http.StatusOK: 4, http.StatusServiceUnavailable: 992, http.StatusTooManyRequests: 104}, got)
	})
}

func TestGateServesALightTenantAmongManyBusyOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := gate(func(http.ResponseWriter, *http.Request) { time.Sleep(10 * time.Millisecond) })
		get := func(tenant string) int {
			w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil)
			r.Header.Set("Tenant", tenant)
			handler(w, r)
			return w.Code
		}

		var clients sync.WaitGroup
		t.Cleanup(clients.Wait)
		for i := range 200 {
			clients.Go(func() {
				for t.Context().Err() == nil {
					get(strconv.Itoa(i % 100))
					time.Sleep(time.Millisecond)
				}
			})
		}

		for range 4 {
			time.Sleep(1003500 * time.Microsecond) // not just when a seat becomes free
			require.Equal(t, http.StatusOK, get("light"))
		}
	})
}
