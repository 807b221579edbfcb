package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/proffer-go/proffer/internal/sandbox"
)

// member is a member of etcd in this process.
type member struct {
	server *embed.Etcd
	client *clientv3.Client
	log    string // its file
}

// rotation bounds the log of a member: two files of 20 MB.
const rotation = `{"maxsize": 20, "maxbackups": 1}`

// startMember starts this master's member of etcd, whose data is in dir, and waits until it has found enough others.
func (o *options) startMember(ctx context.Context, dir string, insecure bool, log *slog.Logger) (*member, error) {
	cfg, err := o.memberConfig(dir, insecure)
	if err != nil {
		return nil, err
	}
	if err := logFatalErrors(cfg, log); err != nil {
		return nil, fmt.Errorf("start a member of etcd: %w", err)
	}
	server, err := embed.StartEtcd(cfg)
	if err != nil {
		return nil, fmt.Errorf("start a member of etcd: %w; its log is %s", err, cfg.LogOutputs[0])
	}
	m := &member{server, v3client.New(server.Server), cfg.LogOutputs[0]}
	for {
		select {
		case <-server.Server.ReadyNotify():
			return m, nil
		case err = <-server.Err():
		case <-server.Server.StopNotify():
			err = errors.New("it ended")
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-time.After(5 * time.Second):
			log.Warn("waiting for other members of etcd: more than half of them must run", "cluster", o.cluster, "log", cfg.LogOutputs[0])
			continue
		}
		return nil, errors.Join(fmt.Errorf("member of etcd: %w; its log is %s", err, cfg.LogOutputs[0]), m.close())
	}
}

// logFatalErrors copies the errors with which etcd ends this process to the master's log. Its own log may be on the disk that failed.
func logFatalErrors(cfg *embed.Config, log *slog.Logger) error {
	if err := cfg.Validate(); err != nil { // it opens etcd's log
		return err
	}
	cfg.EnableLogRotation = false // it is set up already
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(cfg.GetLogger().WithOptions(zap.Hooks(func(e zapcore.Entry) error {
		if e.Level >= zapcore.PanicLevel {
			log.Error("this master's member of etcd has failed; is its disk full?", "cause", e.Message, "log", cfg.LogOutputs[0])
		}
		return nil
	})))
	return nil
}

func (m *member) close() error {
	err := m.client.Close()
	m.server.Close()
	if errors.Is(err, context.Canceled) { // it has no connection
		return nil
	}
	return err
}

func (o *options) memberConfig(dir string, insecure bool) (*embed.Config, error) {
	if o.cluster == "" {
		return nil, errors.New("etcd:DIR needs --etcd-cluster NAME=URL,… with all masters; for an existing etcd write etcd://HOST:PORT")
	}
	if dir == "" {
		return nil, errors.New("etcd: names no directory; write etcd:DIR")
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err := sandbox.MakePrivate(dir); err != nil {
		return nil, err
	}
	all, err := types.NewURLsMap(o.cluster)
	if err != nil {
		return nil, fmt.Errorf("--etcd-cluster: %w; want NAME=URL,…", err)
	}
	host, _ := os.Hostname() // after an error --etcd-member is needed
	name := cmp.Or(o.member, host)
	own := all[name]
	if len(own) != 1 {
		return nil, fmt.Errorf("--etcd-cluster must name the member %q exactly once; add %s=URL, or set the name with --etcd-member", name, name)
	}
	peer := own[0]
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir, cfg.InitialCluster = name, dir, o.cluster
	cfg.AdvertisePeerUrls, cfg.ListenPeerUrls = own, []url.URL{bindable(peer)}
	// etcdctl can be used on this machine, by the user who started the master.
	socket := url.URL{Scheme: "unix", Path: filepath.Join(dir, "etcd.sock")}
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{socket}, []url.URL{socket}
	cfg.AutoCompactionMode, cfg.AutoCompactionRetention = embed.CompactorModePeriodic, "1h"
	cfg.LogOutputs, cfg.EnableLogRotation, cfg.LogRotationConfigJSON = []string{filepath.Join(dir, "etcd.log")}, true, rotation
	if peer.Scheme == "https" {
		cfg.PeerTLSInfo = o.tls
		cfg.PeerTLSInfo.ClientCertAuth = true
		if o.tls.CertFile == "" || o.tls.KeyFile == "" || o.tls.TrustedCAFile == "" {
			return nil, errors.New("--etcd-cluster has https URLs: they need --etcd-cacert, --etcd-cert and --etcd-key")
		}
	} else if ip := net.ParseIP(peer.Hostname()); !insecure && peer.Hostname() != "localhost" && !(ip != nil && ip.IsLoopback()) {
		return nil, fmt.Errorf("--etcd-cluster: other machines could write the registry at %s; use https URLs, or --insecure to allow this", peer.String())
	}
	if !wal.Exist(filepath.Join(dir, "member", "wal")) && joins(all, name, cfg.PeerTLSInfo) {
		cfg.ClusterState = embed.ClusterStateFlagExisting
	}
	return cfg, nil
}

// bindable returns the address on which the member with the URL u listens: its IP address, or all addresses if u has a host name.
func bindable(u url.URL) url.URL {
	if net.ParseIP(u.Hostname()) == nil && u.Hostname() != "localhost" {
		u.Host = net.JoinHostPort("::", u.Port())
	}
	return u
}

// joins reports whether the other members have added this one (etcdctl member add), and it never ran.
func joins(all types.URLsMap, name string, tls transport.TLSInfo) bool {
	wire, err := transport.NewTransport(tls, 5*time.Second)
	if err != nil {
		return false // the start of the member reports this error
	}
	defer wire.CloseIdleConnections()
	var others []string
	for other, urls := range all {
		if other != name {
			others = append(others, urls.StringSlice()...)
		}
	}
	cluster, err := etcdserver.GetClusterFromRemotePeers(zap.NewNop(), others, wire)
	if err != nil {
		return false // none runs yet: this is a new cluster
	}
	for _, m := range cluster.Members() {
		if m.Name == "" && slices.Equal(m.PeerURLs, all[name].StringSlice()) {
			return true
		}
	}
	return false
}
