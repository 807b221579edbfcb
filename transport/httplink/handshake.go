package httplink

import (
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
	oldestVersion = 1
	newestVersion = 1
)

const (
	upgradeName   = "proffer-link"         // in the Upgrade header
	versionHeader = "Proffer-Link-Version" // of the answer: the version that both speak
	maxName       = 1024                   // bytes
)

// checkName refuses names that cannot be nodes.
func checkName(node msg.Node) error {
	switch {
	case node == "":
		return fmt.Errorf("%w; name the node", transport.ErrNobody)
	case len(node) > maxName:
		return fmt.Errorf("the node's name has %d bytes; %d are allowed", len(node), maxName)
	case !utf8.ValidString(string(node)):
		return fmt.Errorf("the node's name %q is not UTF-8", node)
	}
	if err := usertext.Check(string(node), ""); err != nil {
		return fmt.Errorf("the node's name %q: %w", node, err)
	}
	return nil
}

// checkOwner refuses a name that does not belong to principal.
func checkOwner(node msg.Node, principal string) error {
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

// agree chooses the newest version that this program and its peer speak.
func agree(oldest, newest int, peer, self msg.Node) (int, error) {
	old := self
	switch {
	case newest < oldestVersion:
		old = peer
	case oldest <= newestVersion:
		return min(newest, newestVersion), nil
	}
	return 0, fmt.Errorf("%q speaks versions %d to %d of the link protocol, and %q speaks %d to %d; update Proffer at %q",
		peer, oldest, newest, self, oldestVersion, newestVersion, old)
}
