package daemon

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/transport/httplink"
)

// An Account is a user or an agent, for [Server.Accounts]. The daemon knows only a hash of its password. The hash is cheap to compute, so
// the password must be random, with at least 128 bits.
type Account struct {
	Principal string
	SHA256    [sha256.Size]byte // of the password
	Agent     bool              // it may register as an agent, and do nothing else. Other accounts may not register
	Roles     []role.Name       // that it may use under the rules of [Server.Admins], beside *. Their sub-roles are not included
}

func checkAccounts(accounts []Account) error {
	seen := map[string]bool{}
	for _, a := range accounts {
		switch {
		case a.Principal == "" || strings.ContainsAny(a.Principal, ":/"):
			return fmt.Errorf("principal %q is empty, or has a colon or a slash; choose another name", a.Principal)
		case seen[a.Principal]:
			return fmt.Errorf("principal %q is there twice; remove one", a.Principal)
		case a.SHA256 == sha256.Sum256(nil):
			return fmt.Errorf("principal %q has the hash of an empty password", a.Principal)
		}
		seen[a.Principal] = true
	}
	return nil
}

// accountOf returns the principal whose account accepts the password of r, or "".
func (a *access) accountOf(r *http.Request) string {
	principal, password, _ := r.BasicAuth()
	got, want := sha256.Sum256([]byte(password)), a.users[principal].Account
	if subtle.ConstantTimeCompare(got[:], want.SHA256[:]) != 1 {
		return ""
	}
	return want.Principal
}

var errOnlyAgent = errors.New("the account of an agent may only register it")

// isAgentPath reports whether agents need a path of their master.
func isAgentPath(path string) bool { return path == httplink.Path || path == httplink.LeaderPath }

// separateAgents keeps agents from all that users do, and users from registering as agents.
func (a *access) separateAgents(r master.Request) error {
	switch isAgent := a.users[r.Principal].Agent; {
	case isAgent && r.Action != master.RegisterAgent:
		return errOnlyAgent
	case !isAgent && r.Action == master.RegisterAgent:
		return errors.New("it is not the account of an agent; proffer init --agents adds one")
	}
	return nil
}

// builtinRules are the rules of Server.Admins. An action that they do not name is only for admins.
func builtinRules(r master.Request, admin bool, roles []role.Name) error {
	usesRole := r.Action == master.RegisterFramework || r.Action == master.RunTask
	switch {
	case r.Action == master.RunTask && r.User != r.Principal:
		return fmt.Errorf("commands of %q run only as the Unix user with that name", r.Principal)
	case r.Action == master.RunTask && r.User == "root":
		return errors.New("no command runs as root")
	case admin || r.Action == master.RegisterAgent: // separateAgents decides the latter
		return nil
	case usesRole && r.Role != role.Default && !slices.Contains(roles, r.Role):
		return fmt.Errorf("no admin has given the role %q to %q; proffer user add --role does that", r.Role, r.Principal)
	case usesRole:
		return nil
	case r.Action == master.TeardownFramework:
		return onlyOwn(r.Owner == r.Principal, "end it")
	case r.Action == master.AccessSandbox, r.Action == master.View && r.Call == msg.GetExecutors{} && r.Framework != "":
		return onlyOwn(r.User == r.Principal, "read it") // the row of an executor has its command
	case r.Action == master.View && r.Call != msg.SubscribeEvents{}: // events have those rows, too
		return nil
	}
	return errors.New("only an admin may do this")
}

func onlyOwn(own bool, what string) error {
	if own {
		return nil
	}
	return errors.New("only its owner and admins may " + what)
}

// minUID returns the lowest uid that tasks may have, or 0 for any.
func (s *server) minUID() int {
	if len(s.Admins) == 0 {
		return 0
	}
	text, _ := os.ReadFile("/etc/login.defs") // without it the default counts
	return firstOrdinaryUID(text)
}

var uidMin = regexp.MustCompile(`(?m)^[ \t]*UID_MIN[ \t]+"?(\w+)`)

// firstOrdinaryUID returns UID_MIN of a login.defs. It is never 0.
func firstOrdinaryUID(loginDefs []byte) int {
	first := 1000
	if runtime.GOOS == "darwin" {
		first = 501
	}
	for _, m := range uidMin.FindAllSubmatch(loginDefs, -1) {
		if n, err := strconv.ParseInt(string(m[1]), 0, 32); err == nil {
			first = int(n)
		}
	}
	return max(first, 1)
}
