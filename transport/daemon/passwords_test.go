package daemon_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/transport/daemon"
)

func TestPasswordsNeedHTTPSAndRules(t *testing.T) {
	allowAll := func(master.Request) error { return nil }
	cfg := daemon.Server{Listen: "192.0.2.1:5050", Accounts: []daemon.Account{{Principal: "ann"}, {Principal: "node", Agent: true}}}

	require.ErrorIs(t, cfg.Check(), daemon.ErrPlainText)
	require.ErrorContains(t, cfg.Check(), "PlainHTTP")
	cfg.PlainHTTP = true
	require.NoError(t, cfg.Check(), "an agent is no second user")

	cfg.Accounts = append(cfg.Accounts, daemon.Account{Principal: "bob"})
	require.ErrorIs(t, cfg.Check(), daemon.ErrNoRules)
	require.ErrorContains(t, cfg.Check(), "Authorize")
	cfg.Authorize = allowAll
	require.NoError(t, cfg.Check())

	withTickets := daemon.Server{TicketIssuer: "issuer.pem", CertFile: "agent.pem"}
	require.ErrorIs(t, withTickets.Check(), daemon.ErrNoRules, "each user of the master gets tickets")
}
