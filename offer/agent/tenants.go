package agent

import (
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// A tenant is a role that package batch adds for a call, and drops soon after. Executors see all of them. A master does not need them
// from the agent: each task names its role, and the scheduler tells a new master the rest.

// keptFramework returns a record that stays the same while tenants come and go.
func keptFramework(info msg.FrameworkInfo) msg.KeptFramework {
	return msg.KeptFramework{Info: taskmeta.WithoutTenants(info)}
}

// restoreTenants adds the roles of the restored tasks and executors, because executors return before the master describes f again.
func (f *framework) restoreTenants() {
	own, marked := taskmeta.OwnRoles(f.info)
	if !marked {
		return
	}

	tenants := map[role.Name]bool{}
	for _, name := range f.info.Roles {
		tenants[name] = true
	}
	for _, t := range f.tasks { // any order: the names are sorted
		tenants[t.role] = true
	}
	for _, e := range f.executors { // any order: the names are sorted
		tenants[e.role] = true
	}

	delete(tenants, "") // of a task that never was here
	for _, name := range own {
		delete(tenants, name)
	}
	f.info = taskmeta.WithRoles(f.info, own, sortedKeys(tenants))
}

// dropManyTenants shortens long lists of roles. Else a master of commit 2750338d would refuse the whole report.
func dropManyTenants(frameworks []msg.FrameworkInfo) {
	for i, info := range frameworks {
		if len(info.Roles) > role.DefaultMaxRoles {
			frameworks[i] = taskmeta.WithoutTenants(info)
		}
	}
}
