package mesosv1

import (
	"net/http"
	"strconv"

	"github.com/proffer-go/proffer/transport"
)

// maxRolesHeader in the answer to SUBSCRIBE says how many roles a framework may have.
const maxRolesHeader = "Proffer-Max-Roles"

// maxRolesOf asks the inbox of a master's node for its limit. It returns 0 for other inboxes.
func maxRolesOf(in transport.Inbox) int {
	if master, ok := in.(interface{ MaxRoles() int }); ok {
		return master.MaxRoles()
	}
	return 0
}

func writeMaxRoles(h http.Header, limit int) {
	if limit > 0 {
		h.Set(maxRolesHeader, strconv.Itoa(limit))
	}
}

// readMaxRoles returns 0 if the limit is unknown.
func readMaxRoles(h http.Header) int {
	limit, err := strconv.Atoi(h.Get(maxRolesHeader))
	if err != nil {
		return 0
	}
	return max(limit, 0)
}
