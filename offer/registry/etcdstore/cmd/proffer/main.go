// Command proffer is the program of the same name with registries in etcd: it has the same commands, and its masters can run on several
// machines.
//
//	proffer master --registry etcd://10.0.0.1:2379,10.0.0.2:2379/proffer
//	proffer master --registry etcd:DIR --etcd-member a --etcd-cluster a=https://10.0.0.1:2380,b=https://10.0.0.2:2380,c=https://10.0.0.3:2380
//
// The first form uses an existing etcd. In the second one each of three masters starts a member of an etcd cluster in its own process.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/internal/command"
	"github.com/proffer-go/proffer/offer/registry/etcdstore"
	"github.com/proffer-go/proffer/transport/mesosv1"
)

func main() {
	os.Exit(command.Main(command.RegistryKind{
		Scheme: "etcd",
		Forms:  "etcd://HOST:PORT,HOST:PORT/PREFIX for an existing etcd, or etcd:DIR for one that the masters run themselves, with --etcd-cluster",
		Flags:  addFlags,
	}))
}

// options are the flags of etcd.
type options struct {
	tls             transport.TLSInfo
	credentials     string
	lease           int
	member, cluster string
}

func addFlags(f *flag.FlagSet) command.RegistryDriver {
	var o options
	f.StringVar(&o.tls.TrustedCAFile, "etcd-cacert", "", "`FILE` with the certificates of the authority that signs etcd's certificates; it turns on TLS")
	f.StringVar(&o.tls.CertFile, "etcd-cert", "", "`FILE` with this machine's certificate for etcd")
	f.StringVar(&o.tls.KeyFile, "etcd-key", "", "`FILE` with the key of --etcd-cert")
	f.StringVar(&o.credentials, "etcd-credentials", "", "`FILE` whose first credential is the user of etcd, in the form of --credentials")
	f.IntVar(&o.lease, "etcd-lease", int(etcdstore.DefaultLease/time.Second),
		"`SECONDS` until another master leads after the leader has died. If it is short, a slow disk or network can cause a needless failover")
	f.StringVar(&o.member, "etcd-member", "", "`NAME` of this master in --etcd-cluster (default: the name of this machine)")
	f.StringVar(&o.cluster, "etcd-cluster", "",
		"`NAME=URL,…` with every master that runs a member of etcd, and the URL by which the other members reach it, such as a=https://10.0.0.1:2380")
	return &o
}

// address is what follows etcd: in --registry.
type address struct {
	hosts  []string // of an existing etcd; nil: the masters run etcd themselves
	prefix string   // in an existing etcd
	dir    string   // of this master's member
}

func (o *options) parse(text string) (address, error) {
	rest, isURL := strings.CutPrefix(text, "//")
	hosts, path, _ := strings.Cut(rest, "/")
	if hosts == "" || !isURL {
		return address{dir: rest}, nil
	}
	if o.cluster != "" || o.member != "" {
		return address{}, errors.New("--etcd-cluster and --etcd-member start a member of etcd, and etcd://HOST names an existing etcd; write --registry etcd:DIR")
	}
	if path = strings.Trim(path, "/"); path != "" {
		path = "/" + path
	}
	return address{hosts: strings.Split(hosts, ","), prefix: cmp.Or(path, defaultPrefix)}, nil
}

// Open implements command.RegistryDriver.
func (o *options) Open(ctx context.Context, text string, insecure bool, log *slog.Logger) (command.SharedRegistry, error) {
	if o.lease < 1 {
		return nil, fmt.Errorf("--etcd-lease %d: want a number of seconds above 0", o.lease)
	}
	a, err := o.parse(text)
	if err != nil {
		return nil, err
	}
	opts := []etcdstore.Option{etcdstore.WithLease(time.Duration(o.lease) * time.Second), etcdstore.AnnounceWhenReady()}
	if a.hosts != nil {
		return o.connect(ctx, a, log, opts...)
	}
	m, err := o.startMember(ctx, a.dir, insecure, log)
	if err != nil {
		return nil, err
	}
	return embedded{etcdstore.New(m.client, defaultPrefix, opts...), m, o}, nil
}

const defaultPrefix = "/proffer"

// embedded is a Store on a member of etcd in this process.
type embedded struct {
	*etcdstore.Store
	member  *member
	options *options
}

// Health also notices that the member has stopped, and names a bad certificate as the cause.
func (e embedded) Health(ctx context.Context) error {
	if err := e.member.stopped(); err != nil {
		return err
	}
	err := e.Store.Health(ctx)
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		return cmp.Or(errors.Join(e.options.ownExpired(), e.member.peers.badCertificates(context.WithoutCancel(ctx))), err)
	}
	return err
}

func (e embedded) Close() error { return errors.Join(e.Store.Close(), e.member.close()) }

// connect waits until an existing etcd answers.
func (o *options) connect(ctx context.Context, a address, log *slog.Logger, opts ...etcdstore.Option) (*etcdstore.Store, error) {
	cfg, err := o.clientConfig(a.hosts)
	if err != nil {
		return nil, err
	}
	for {
		try, cancel := context.WithTimeout(ctx, 10*time.Second)
		store, err := etcdstore.Open(try, cfg, a.prefix, opts...)
		cancel()
		if err == nil || ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return store, err
		}
		log.Warn("etcd does not answer; trying again", "etcd", a.hosts, "cause", cmp.Or(o.ownExpired(), err))
	}
}

func (o *options) clientConfig(hosts []string) (cfg clientv3.Config, err error) {
	scheme := "http://"
	if !o.tls.Empty() || o.tls.TrustedCAFile != "" {
		scheme = "https://"
		if cfg.TLS, err = o.clientTLS(); err != nil {
			return cfg, err
		}
	}
	for _, host := range hosts {
		if _, _, err := net.SplitHostPort(host); err != nil {
			host = net.JoinHostPort(strings.Trim(host, "[]"), "2379")
		}
		cfg.Endpoints = append(cfg.Endpoints, scheme+host)
	}
	if o.credentials != "" {
		known, err := mesosv1.ReadCredentials(o.credentials)
		if err != nil {
			return cfg, fmt.Errorf("--etcd-credentials: %w", err)
		}
		cfg.Username, cfg.Password = known[0].Principal, known[0].Secret
	}
	return cfg, nil
}
