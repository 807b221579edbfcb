package command

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

var rolesCommand = operatorCommand{name: "roles", summary: "list the teams with their weights, quota and use", prints: true,
	help: `Lists the roles. A role exists while a framework, a weight, a quota or a reservation names it. SHARE is the largest part of any resource
that the role has. The numbers of a role include the roles below it; mem and disk are in MiB. If the master has
--half-life, PAST_SHARE is the average share of the past, in which recent use counts most.`,
	flags: noFlags(func(o *operator) error { return o.printRoles(offer.RoleReport{}) })}.command()

type roleRow struct {
	Role      role.Name     `json:"role"`
	Weight    float64       `json:"weight"`
	Share     float64       `json:"share"`
	PastShare float64       `json:"past_share,omitempty"`
	Used      amountsByName `json:"used"`
	Guarantee amountsByName `json:"guarantee"`
	Limit     amountsByName `json:"limit"`
	Reserved  amountsByName `json:"reserved"`
}

const roleHeader = "ROLE WEIGHT SHARE USED GUARANTEE LIMIT RESERVED"

func (r roleRow) cells() []string {
	return []string{string(r.Role), decimal(r.Weight), fmt.Sprintf("%.0f%%", 100*r.Share), r.Used.String(), r.Guarantee.String(),
		r.Limit.String(), r.Reserved.String()}
}

// printRoles prints all roles, or only the role of changed. The master does not list a role that has only defaults, or that the
// caller may not see. Then changed itself is printed.
func (o *operator) printRoles(changed offer.RoleReport) error {
	all, err := askMaster[master.RolesResult](o, msg.GetRoles{})
	if err != nil {
		return err
	}
	if changed.Role != "" {
		all.Roles = append(preferred(all.Roles, func(r offer.RoleReport) bool { return r.Role == changed.Role }), changed)[:1]
	}
	var rows []roleRow
	for _, r := range all.Roles {
		rows = append(rows, roleRow{r.Role, r.Weight, r.Share, r.PastShare, amountsIn(r.Allocated.All()), amountsIn(r.Guarantee.All()),
			amountsIn(r.Limit.All()), amountsIn(r.Reserved.All())})
	}
	if !slices.ContainsFunc(rows, func(r roleRow) bool { return r.PastShare > 0 }) {
		return printRows(o, roleHeader, rows)
	}
	withPast := make([]rowWithPast, len(rows))
	for i, r := range rows {
		withPast[i] = rowWithPast{r}
	}
	return printRows(o, roleHeader+" PAST_SHARE", withPast)
}

// rowWithPast is a row of a master with --half-life.
type rowWithPast struct{ roleRow }

func (r rowWithPast) cells() []string {
	return append(r.roleRow.cells(), fmt.Sprintf("%.0f%%", 100*r.PastShare))
}
