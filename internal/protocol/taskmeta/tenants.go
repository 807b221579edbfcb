package taskmeta

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/resource"
	"github.com/proffer-go/proffer/role"
)

// ownRolesLabel marks a framework with tenants: roles that come and go with their jobs, and that agents need not store. The value "2/300"
// says that the first two of 300 roles are the program's own. The second number shows whether the program has changed the list since.
// Unlike a new field, a label passes through the HTTP API.
const ownRolesLabel = "proffer/own-roles"

func isOwnRolesLabel(l resource.Label) bool { return l.Key == ownRolesLabel }

// WithRoles returns info with these roles, and with the mark that tells them apart.
func WithRoles(info msg.FrameworkInfo, own, tenants []role.Name) msg.FrameworkInfo {
	info.Roles = slices.Concat(own, tenants)

	counts := fmt.Sprintf("%d/%d", len(own), len(info.Roles))
	others := slices.DeleteFunc(slices.Clone(info.Labels), isOwnRolesLabel)
	info.Labels = append(others, resource.Label{Key: ownRolesLabel, Value: &counts})
	return info
}

// OwnRoles returns the roles that are no tenants. Without a valid mark these are all roles.
func OwnRoles(info msg.FrameworkInfo) (own []role.Name, marked bool) {
	at := slices.IndexFunc(info.Labels, isOwnRolesLabel)
	if at < 0 || info.Labels[at].Value == nil {
		return info.Roles, false
	}

	count, isCurrent := strings.CutSuffix(*info.Labels[at].Value, "/"+strconv.Itoa(len(info.Roles)))
	n, err := strconv.Atoi(count)
	if !isCurrent || err != nil || n < 0 || n > len(info.Roles) {
		return info.Roles, false
	}
	return info.Roles[:n:n], true
}

// WithoutTenants returns info with only its own roles. A tenant with a minimum or constraints stays, because a master refuses these
// without their role.
func WithoutTenants(info msg.FrameworkInfo) msg.FrameworkInfo {
	own, marked := OwnRoles(info)
	if !marked {
		return info
	}

	var configured []role.Name
	if len(info.MinAllocatable)+len(info.Constraints) > 0 {
		for _, name := range info.Roles[len(own):] {
			_, hasMinimum := info.MinAllocatable[name]
			_, hasConstraints := info.Constraints[name]
			if hasMinimum || hasConstraints {
				configured = append(configured, name)
			}
		}
	}
	return WithRoles(info, own, configured)
}
