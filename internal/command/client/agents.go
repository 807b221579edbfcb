package client

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/command/runspec"
	"github.com/proffer-go/proffer/internal/protocol/admin"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

var AgentsCommand = operatorCommand{name: "agents", summary: "list the machines of the cluster", prints: true,
	help: `Lists the agents with their used and total resources (mem and disk in MiB), and what is reserved for which role. An agent is active,
sick, draining, drained, disconnected, unreachable, or awaited by a new master. A line below the table gives the cause if an agent
fails its health check, could not start its latest task, or has a process that survived SIGKILL.

An agent with the attribute proffer/images runs commands with --image. FUNCTIONS lists the Go functions of a worker.

Without --json, it warns of certificates that end within a month. For that it connects to the masters and agents, for at most 2 s.`,
	flags: noFlags(func(o *operator) error { return o.printAgents("") })}.command()

// agentRow is an agent in any state but gone.
type agentRow struct {
	Host       string                      `json:"host"`
	ID         offer.AgentID               `json:"id"`
	State      string                      `json:"state"`
	Used       amountsByName               `json:"used"`
	Total      amountsByName               `json:"total"`
	Reserved   map[role.Name]amountsByName `json:"reserved"`
	Attributes string                      `json:"attributes"`
	Functions  []string                    `json:"functions,omitempty"`
	Trouble    string                      `json:"trouble,omitempty"`

	short string
	books master.AgentRow
}

// The states of agents.
const (
	agentActive       = admin.Active
	agentSick         = admin.Sick
	agentDraining     = admin.Draining
	agentDrained      = admin.Drained
	agentDisconnected = admin.Disconnected
	agentUnreachable  = admin.Unreachable
	agentAwaited      = admin.Awaited
)

const agentHeader = "HOST ID STATE CPUS MEM DISK GPUS RESERVED ATTRIBUTES"

func (a agentRow) cells() []string {
	cells := []string{a.Host, a.short, a.State}
	for _, name := range []string{"cpus", "mem", "disk", "gpus"} {
		cells = append(cells, "")
		if a.Total[name] > 0 {
			cells[len(cells)-1] = cli.Decimal(a.Used[name]) + "/" + cli.Decimal(a.Total[name])
		}
	}
	var reserved []string
	for _, r := range slices.Sorted(maps.Keys(a.Reserved)) {
		reserved = append(reserved, fmt.Sprintf("%s=%s", r, a.Reserved[r]))
	}
	return append(cells, strings.Join(reserved, ","), a.Attributes)
}

var functionsColumn = optionalColumns[agentRow]{
	header: "FUNCTIONS",
	needed: func(a agentRow) bool { return len(a.Functions) > 0 },
	cells:  func(a agentRow) []string { return []string{runspec.CutCell(strings.Join(a.Functions, ","), 200)} },
}

// printAgents prints one agent, or all if id is "".
func (o *operator) printAgents(id offer.AgentID) error {
	all, err := askMaster[master.AgentsResult](o, msg.GetAgents{})
	if err != nil {
		return o.cannotShow(err)
	}
	rows := slices.DeleteFunc(agentRows(all), func(a agentRow) bool { return id != "" && a.ID != id })
	o.addAvoidances(rows)
	if err := printRowsWith(o, agentHeader, rows, functionsColumn); err != nil || o.json {
		return err
	}
	for _, a := range rows {
		if a.Trouble != "" {
			fmt.Fprintln(o.Stdout, cli.Printable(fmt.Sprintf("Trouble on %s (%s): %s", a.Host, a.short, a.Trouble)))
		}
	}
	if id == "" {
		o.warnOfCertificates(all.Agents)
	}
	return nil
}

// agentRows returns the rows, sorted by host name.
func agentRows(all master.AgentsResult) (rows []agentRow) {
	var ids []offer.AgentID
	add := func(a master.AgentRow, state string) {
		row := agentRow{Host: a.Info.Hostname, ID: a.Info.ID, State: state, Used: amountsIn(a.Allocated.Quantities().All()),
			Total: amountsIn(a.Total.Quantities().All()), Reserved: map[role.Name]amountsByName{}, Trouble: a.Trouble, books: a}
		row.Functions, row.Attributes = taskmeta.SplitAttributes(a.Info.Attributes)
		for r, reserved := range a.Total.Reservations() {
			row.Reserved[r] = amountsIn(reserved.Quantities().All())
		}
		rows, ids = append(rows, row), append(ids, row.ID)
	}
	for _, a := range all.Agents {
		add(a, admin.AgentState(a.AgentReport, !a.Allocated.IsEmpty()))
	}
	for _, a := range all.Recovered {
		add(master.AgentRow{AgentReport: master.AgentReport{Info: a.Info}}, agentAwaited)
	}
	for _, a := range all.Unreachable {
		add(master.AgentRow{AgentReport: master.AgentReport{Info: msg.AgentInfo{ID: a.ID, Hostname: a.Hostname}}}, agentUnreachable)
	}
	short := shortIDs(ids)
	for i := range rows {
		rows[i].short = short[rows[i].ID]
	}
	slices.SortFunc(rows, func(a, b agentRow) int { return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.ID, b.ID)) })
	return rows
}
