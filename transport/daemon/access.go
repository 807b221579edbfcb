package daemon

import (
	"context"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
)

// mayRead returns a function for mesosv1.AgentAPI, which asks Authorize about the user of the framework. It returns nil if everybody may
// read everything.
func (s *server) mayRead(userOf func(context.Context, offer.FrameworkID) (string, error)) func(context.Context, string, offer.FrameworkID) error {
	if s.Authorize == nil {
		return nil
	}
	return func(ctx context.Context, principal string, id offer.FrameworkID) error {
		user, err := userOf(ctx, id)
		if err != nil {
			return err
		}
		return s.Authorize(master.Request{Action: acl.AccessSandbox, Principal: principal, Framework: id, User: user})
	}
}

// userOf returns the user of a framework, or "" if the master does not know the framework.
func (c *nodes) userOf(ctx context.Context, id offer.FrameworkID) (user string, err error) {
	err = c.master.Do(ctx, func(m *master.Machine) {
		for _, f := range slices.Concat(m.Frameworks(), m.CompletedFrameworks()) {
			if f.Info.ID == id {
				user = f.Info.User
			}
		}
	})
	return user, err
}

// userOf returns the user of a framework, or "" if the framework uses nothing on the agent.
func (a *agentNode) userOf(ctx context.Context, id offer.FrameworkID) (user string, err error) {
	err = a.node.Do(ctx, func(m *agent.Machine) {
		for _, f := range m.Frameworks() {
			if f.ID == id {
				user = f.User
			}
		}
	})
	return user, err
}
