package transporttest_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/stream"
	"github.com/proffer-go/proffer/transport/transporttest"
)

// pairWith returns a harness with a fault between the server and the client.
func pairWith(f fault) transporttest.Harness {
	return transporttest.Harness{Pair: func(transporttest.TB) transporttest.Pair {
		server := stream.New(nil)
		client := stream.New(func(context.Context, msg.Node) (stream.Stream, error) {
			if f == "dead dialer" {
				return stream.Stream{}, errors.New("no route")
			}
			here, there := net.Pipe()
			dialed, served, principal := stream.Framed(here), stream.Framed(there), "ann"
			switch f {
			case "client changes text":
				dialed.Send = garbled(dialed.Send)
			case "server changes text":
				served.Send = garbled(served.Send)
			case "principal forgotten":
				principal = ""
			}
			go server.Serve(served, principal)
			return dialed, nil
		})
		return transporttest.Pair{Server: server, Client: client, Principal: "ann"}
	}}
}

func garbled(send func([]byte) error) func([]byte) error {
	return func(b []byte) error { return send([]byte(strings.ReplaceAll(string(b), "é", "??"))) }
}

// With a Pair the checks cross the network, in both directions.
func TestPairFindsFaultsOfTheNetwork(t *testing.T) {
	for _, x := range []struct {
		fault       fault
		check, want string
	}{
		{"dead dialer", "DialUp", "no route"},
		{"client changes text", "EveryMessage", "ann/a sent a msg.Subscribe, which arrived changed"},
		{"server changes text", "EveryMessage", "master sent a msg.Subscribe, which arrived changed"},
		{"principal forgotten", "Identity", `names principal "", want "ann"`},
	} {
		synctest.Test(t, func(t *testing.T) {
			require.Contains(t, strings.Join(record(checkNamed(t, x.check), pairWith(x.fault)), "\n"), x.want)
		})
	}
}
