package command

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/proffer-go/proffer/internal/cli"
	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport"
)

// SharedRegistry is the registry of masters on several machines. It also elects the leader.
type SharedRegistry interface {
	registry.Store
	transport.Contender
	transport.Detector
	io.Closer
}

// RegistryKind is a kind of shared registry that a program supports in addition to directories: see Main.
type RegistryKind struct {
	// Scheme is the scheme of this kind's URLs in --registry, such as etcd in etcd://10.0.0.1:2379/proffer.
	Scheme string
	// Forms continues the help of --registry, such as "etcd://HOST:PORT/PREFIX for …".
	Forms string
	// Flags adds the flags of this kind to proffer master. Their names begin with Scheme and a dash. open gets the
	// rest of --registry, after the scheme and the colon. insecure tells that other machines may do everything without credentials.
	Flags func(*flag.FlagSet) (open func(ctx context.Context, address string, insecure bool, log *slog.Logger) (SharedRegistry, error))
}

// kinds are the registries that this program can use beside directories. Main sets them.
var kinds []RegistryKind

// buildWithEtcd is the error for an etcd:// registry in a program without etcd.
const buildWithEtcd = "this proffer is built without etcd. In the source of Proffer, run: cd offer/registry/etcdstore && go install ./cmd/proffer"

func registryForms() (text string) {
	for _, k := range kinds {
		text += ", or " + k.Forms
	}
	return text
}

// registryFlags adds the flags of all kinds. choose returns how to open a registry, nil for a directory.
func registryFlags(f *cli.Flags) (choose func(registry string) (func(context.Context, bool, *slog.Logger) (SharedRegistry, error), error)) {
	opens := map[string]func(context.Context, string, bool, *slog.Logger) (SharedRegistry, error){}
	for _, k := range kinds {
		opens[k.Scheme] = k.Flags(f.FlagSet)
	}
	return func(registry string) (func(context.Context, bool, *slog.Logger) (SharedRegistry, error), error) {
		scheme, address, _ := strings.Cut(registry, ":")
		open := opens[scheme]
		switch {
		case open == nil && scheme == "etcd":
			return nil, errors.New("--registry: " + buildWithEtcd)
		case open == nil && strings.HasPrefix(address, "//"):
			return nil, fmt.Errorf("--registry: unknown kind of registry %s://; want a directory%s", scheme, registryForms())
		}
		var err error
		f.Visit(func(g *flag.Flag) {
			if of, _, _ := strings.Cut(g.Name, "-"); opens[of] != nil && of != scheme {
				err = fmt.Errorf("--%s is for a registry of %s, and --registry names another one", g.Name, of)
			}
		})
		if open == nil || err != nil {
			return nil, err
		}
		return func(ctx context.Context, insecure bool, log *slog.Logger) (SharedRegistry, error) {
			return open(ctx, address, insecure, log)
		}, nil
	}
}
