package agent

import (
	"fmt"
	"slices"

	"github.com/proffer-go/proffer/internal/base/sets"
	"github.com/proffer-go/proffer/internal/protocol/taskmeta"
	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/role"
)

// frameworkCache has the descriptions that the master does not repeat on its link, because they have many roles. They stay while a
// framework has nothing on the agent. The rest of the agent sees only whole descriptions.
type frameworkCache struct {
	infos map[offer.FrameworkID]msg.FrameworkInfo
}

// update follows a FrameworkUpdated, and returns the whole description.
func (c *frameworkCache) update(u msg.FrameworkUpdated) (msg.FrameworkInfo, error) {
	info := u.Framework
	if u.Change != nil {
		before, cached := c.infos[info.ID]
		if !cached {
			return info, fmt.Errorf("%w: a change of roles for framework %s, whose roles the master has not sent", ErrMalformed, info.ID)
		}

		named := sets.Of(slices.Concat(u.Change.Added, u.Change.Removed))
		info.Roles = append(sets.Without(before.Roles, named), u.Change.Added...)
	}

	c.forget(info.ID)
	if u.Cache && len(c.infos) < taskmeta.MaxCachedFrameworks {
		if c.infos == nil {
			c.infos = map[offer.FrameworkID]msg.FrameworkInfo{}
		}
		c.infos[info.ID] = info
	}

	return info, nil
}

func (c *frameworkCache) forget(id offer.FrameworkID) { delete(c.infos, id) }

// complete returns a launch with the whole description of its framework.
func (c *frameworkCache) complete(r msg.RunTasks) msg.RunTasks {
	if !r.Cached {
		return r
	}

	if info, cached := c.infos[r.Framework.ID]; cached {
		r.Framework = info
	} else { // the link could not carry the description, but the tasks can run
		r.Framework.Roles = []role.Name{r.Role}
	}

	return r
}
