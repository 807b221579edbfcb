package client

import (
	"fmt"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

var RolesCommand = operatorCommand{name: "roles", summary: "list the teams with their weights, quota and use", prints: true,
	help: `Lists the roles. A role exists while a framework, a weight, a quota or a reservation names it. SHARE is the largest part of any resource
that the role has. The numbers of a role include the roles below it; mem and disk are in MiB. If the master has
--half-life, PAST_SHARE is the average share of the past, in which recent use counts most. With --lend, BORROWED is the part of
USED that preemptible work has, and that SHARE leaves out. PREEMPTIONS counts its stopped tasks since the master started.`,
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

	Borrowed    amountsByName `json:"borrowed,omitempty"`
	Preemptions uint64        `json:"preemptions,omitempty"`
}

const roleHeader = "ROLE WEIGHT SHARE USED GUARANTEE LIMIT RESERVED"

func (r roleRow) cells() []string {
	return []string{string(r.Role), cli.Decimal(r.Weight), fmt.Sprintf("%.0f%%", 100*r.Share), r.Used.String(), r.Guarantee.String(),
		r.Limit.String(), r.Reserved.String()}
}

// printRoles prints all roles, or only the role of changed. The master does not list a role that has only defaults, or that the
// caller may not see. Then changed itself is printed.
func (o *operator) printRoles(changed offer.RoleReport) error {
	all, err := askMaster[master.RolesResult](o, msg.GetRoles{})
	if err != nil {
		return o.cannotShow(err)
	}
	if changed.Role != "" {
		all.Roles = append(preferred(all.Roles, func(r offer.RoleReport) bool { return r.Role == changed.Role }), changed)[:1]
	}
	var rows []roleRow
	for _, r := range all.Roles {
		rows = append(rows, roleRow{r.Role, r.Weight, r.Share, r.PastShare, amountsIn(r.Allocated.All()), amountsIn(r.Guarantee.All()),
			amountsIn(r.Limit.All()), amountsIn(r.Reserved.All()), amountsIn(r.Borrowed.All()), all.Preemptions[r.Role]})
	}
	return printRowsWith(o, roleHeader, rows, []optionalColumns[roleRow]{
		{"PAST_SHARE", func(r roleRow) bool { return r.PastShare > 0 },
			func(r roleRow) []string { return []string{fmt.Sprintf("%.0f%%", 100*r.PastShare)} }},
		{"BORROWED PREEMPTIONS", func(r roleRow) bool { return len(r.Borrowed) > 0 || r.Preemptions > 0 },
			func(r roleRow) []string { return []string{r.Borrowed.String(), fmt.Sprint(r.Preemptions)} }},
	}...)
}
