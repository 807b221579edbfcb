package links

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/proffer-go/proffer/internal/base/usertext"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport"
)

// The versions of the protocol that this program speaks. A change of the frames, or of msg.CodecVersion, is a new version.
const (
	OldestVersion = 1
	NewestVersion = 1
)

// MaxName is the length of the longest name of a node, in bytes.
const MaxName = 1024

// CheckName refuses names that cannot be nodes.
func CheckName(node msg.Node) error {
	switch {
	case node == "":
		return fmt.Errorf("%w; name the node", transport.ErrNobody)
	case len(node) > MaxName:
		return fmt.Errorf("the node's name has %d bytes; %d are allowed", len(node), MaxName)
	case !utf8.ValidString(string(node)):
		return fmt.Errorf("the node's name %q is not UTF-8", node)
	}
	if err := usertext.Check(string(node), ""); err != nil {
		return fmt.Errorf("the node's name %q: %w", node, err)
	}
	return nil
}

// CheckOwner refuses a name that does not belong to principal.
func CheckOwner(node msg.Node, principal string) error {
	if principal == "" {
		return errors.New("a principal is needed to link nodes; send its name and secret")
	}
	if strings.Contains(principal, "/") {
		return fmt.Errorf("principal %q has a slash, so its node names could collide with another principal's; choose a principal without a slash", principal)
	}
	if string(node) != principal && !strings.HasPrefix(string(node), principal+"/") {
		return fmt.Errorf("node %q does not belong to principal %q; name the node %q or %q", node, principal, principal, principal+"/…")
	}
	return nil
}

// Agree chooses the newest version that this program and its peer speak.
func Agree(oldest, newest int, peer, self msg.Node) (int, error) {
	old := self
	switch {
	case newest < OldestVersion:
		old = peer
	case oldest <= NewestVersion:
		return min(newest, NewestVersion), nil
	}
	return 0, fmt.Errorf("%q speaks versions %d to %d of the link protocol, and %q speaks %d to %d; update Proffer at %q",
		peer, oldest, newest, self, OldestVersion, NewestVersion, old)
}

// CheckVersion refuses a version that the dialer has not offered.
func CheckVersion(chosen int) error {
	if chosen < OldestVersion || chosen > NewestVersion {
		return fmt.Errorf("%w: it chose version %d of the link protocol, which was not offered", ErrRefused, chosen)
	}
	return nil
}

// Untrusted reports whether the peer's certificate is not trusted. One that has expired does not count: it may be renewed.
func Untrusted(err error) bool {
	return errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(x509.HostnameError))
}

// Permanent adds transport.ErrPermanent to an error, and keeps its text.
func Permanent(err error) error { return permanentError{err} }

type permanentError struct{ error }

func (e permanentError) Unwrap() []error { return []error{e.error, transport.ErrPermanent} }
