package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"

	"github.com/proffer-go/proffer/offer"
	"github.com/proffer-go/proffer/offer/agent"
	"github.com/proffer-go/proffer/offer/master"
	"github.com/proffer-go/proffer/offer/master/acl"
	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

// access adds the flags for a node's address and its access control. After parse, read checks them and completes cfg.
func (f flags) access(cfg *clusterConfig, address, usage string) (read func() error) {
	listen := f.String("listen", address, usage)
	credentials := f.String("credentials", "", "`FILE` with the users of the cluster and their passwords: "+`{"credentials":[{"principal":"NAME","secret":"SECRET"}]}`)
	acls := f.String("acls", "", "`FILE` with access control lists in the format of Mesos: what each principal of --credentials may do and read (default: everything)")
	certificate := f.certificate()
	f.BoolVar(&cfg.access.Insecure, "insecure", false, "allow everybody who can reach --listen to use the cluster, also other machines and web pages")
	return func() (err error) {
		if *credentials != "" {
			if cfg.access.Credentials, err = mesosv1.ReadCredentials(*credentials); err != nil {
				return fmt.Errorf("--credentials: %w", err)
			}
		}
		if *acls != "" {
			if len(cfg.access.Credentials) == 0 {
				return errors.New("--acls needs --credentials: without authentication a client could claim to be any principal")
			}
			if cfg.authorize, err = readACLs(*acls); err != nil {
				return fmt.Errorf("--acls: %w", err)
			}
		}
		if cfg.listen, err = listenAddress(*listen, cfg.access.Insecure || len(cfg.access.Credentials) > 0); err != nil {
			return err
		}
		cfg.certificate, err = certificate(cfg.log)
		if host, _, _ := net.SplitHostPort(*listen); cfg.certificate != nil && !cfg.listen.IP.IsLoopback() && net.ParseIP(host) == nil {
			cfg.name = host
		}
		return err
	}
}

const maxACLs = 1 << 20

// readACLs reads a file of access control lists.
func readACLs(file string) (func(master.Request) error, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxACLs+1))
	if err != nil {
		return nil, err
	}
	if len(text) > maxACLs {
		return nil, fmt.Errorf("%s has more than %d bytes", file, maxACLs)
	}
	rules, err := acl.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return rules.Authorize, nil
}

// mayRead returns a function for mesosv1.AgentAPI, which asks authorize about the user of the framework. It returns nil if everybody may
// read everything.
func mayRead(authorize func(master.Request) error, userOf func(context.Context, offer.FrameworkID) (string, error)) func(context.Context, string, offer.FrameworkID) error {
	if authorize == nil {
		return nil
	}
	return func(ctx context.Context, principal string, id offer.FrameworkID) error {
		user, err := userOf(ctx, id)
		if err != nil {
			return err
		}
		return authorize(master.Request{Action: acl.AccessSandbox, Principal: principal, Framework: id, User: user})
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
func (a *localAgent) userOf(ctx context.Context, id offer.FrameworkID) (user string, err error) {
	err = a.node.Do(ctx, func(m *agent.Machine) {
		i := slices.IndexFunc(m.Frameworks(), func(f msg.FrameworkInfo) bool { return f.ID == id })
		if i >= 0 {
			user = m.Frameworks()[i].User
		}
	})
	return user, err
}
