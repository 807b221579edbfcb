package httplink

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/internal/links"
)

// Handler accepts links to the open nodes. Put it behind an authenticating handler, such as mesosv1.Access. principal returns the
// authenticated principal of a request; if it returns "", the request is refused. If principal is nil, there is no authentication, and
// any peer may use any name. A link ends with the context of its request.
func (t *Transport) Handler(principal func(*http.Request) string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		refuse := func(status int, why error) {
			w.Header().Set("Upgrade", upgradeName)
			http.Error(w, why.Error(), status)
		}
		if r.ProtoMajor != 1 || !strings.EqualFold(r.Header.Get("Upgrade"), upgradeName) {
			refuse(http.StatusUpgradeRequired, errors.New("this path is for links between Proffer nodes; "+
				"it needs an HTTP/1.1 upgrade to "+upgradeName+", which proxies drop by default"))
			return
		}
		from, to, version, err := readRequest(r)
		if err != nil {
			refuse(http.StatusBadRequest, err)
			return
		}
		who := ""
		if principal != nil {
			who = principal(r)
			if err := links.CheckOwner(from, who); err != nil {
				refuse(http.StatusForbidden, err)
				return
			}
		}
		run, err := t.hub.Accept(from, to, who)
		switch {
		case errors.Is(err, links.ErrNoNode):
			refuse(http.StatusNotFound, err)
		case errors.Is(err, links.ErrTooMany):
			refuse(http.StatusServiceUnavailable, fmt.Errorf("%w (Config.Links)", err))
		case err != nil:
			refuse(http.StatusServiceUnavailable, err)
		default:
			conn, err := upgrade(w, version)
			if err == nil {
				defer context.AfterFunc(r.Context(), func() { conn.Close() })()
			}
			_ = run(conn, err) // the Inbox gets the cause
		}
	})
}

// readRequest reads the names of both nodes, and negotiates the protocol version.
func readRequest(r *http.Request) (from, to msg.Node, version int, err error) {
	query := r.URL.Query()
	from, to = msg.Node(query.Get("from")), msg.Node(query.Get("to"))
	if err := errors.Join(links.CheckName(from), links.CheckName(to)); err != nil {
		return "", "", 0, err
	}
	oldest, err1 := strconv.Atoi(query.Get("oldest"))
	newest, err2 := strconv.Atoi(query.Get("newest"))
	if err1 != nil || err2 != nil {
		return "", "", 0, errors.New("oldest and newest must be numbers: the versions of the link protocol that the dialer speaks")
	}
	version, err = links.Agree(oldest, newest, from, to)
	return from, to, version, err
}

// upgrade takes the connection of a request from the HTTP server.
func upgrade(w http.ResponseWriter, version int) (net.Conn, error) {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, "This HTTP server cannot upgrade connections.", http.StatusInternalServerError)
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(links.ConnectTime)) // an error shows at the next use
	_, err = fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n%s: %d\r\n\r\n", upgradeName, versionHeader, version)
	if err == nil && buffered.Reader.Buffered() > 0 {
		err = errors.New("the peer sent messages before the link was established")
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, conn.SetDeadline(time.Time{})
}
