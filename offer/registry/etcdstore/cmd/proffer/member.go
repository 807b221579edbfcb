package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/proffer-go/proffer/internal/base/errno"
	"github.com/proffer-go/proffer/internal/command/cli"
	"github.com/proffer-go/proffer/internal/jobs/backup"
	"github.com/proffer-go/proffer/internal/task/sandbox"
)

// member is a member of etcd in this process.
type member struct {
	server *embed.Etcd
	client *clientv3.Client
	dir    string
	log    string // its file
	peers  peers

	watching context.Context // of watch; its cause says why the member had to stop
	endWatch context.CancelCauseFunc
	watcher  sync.WaitGroup
}

const (
	// rotation bounds the log of a member: two files of 20 MB.
	rotation = `{"maxsize": 20, "maxbackups": 1}`
	// history is how long etcd keeps former values. They count for its quota, and busy runs write many.
	history = "5m"

	peerTimeout  = 2 * time.Second
	peerInterval = 5 * time.Second        // between two checks of the other members
	markInterval = 250 * time.Millisecond // between two looks at the own list of members
)

// startMember starts this master's member of etcd, whose data is in dir, and waits until it has found enough others.
func (o *options) startMember(ctx context.Context, dir string, insecure bool, log *slog.Logger) (*member, error) {
	cfg, all, err := o.memberConfig(dir, insecure)
	if err != nil {
		return nil, err
	}
	m := &member{dir: cfg.Dir, log: cfg.LogOutputs[0], peers: peers{urls: maps.Clone(all)}}
	delete(m.peers.urls, cfg.Name)
	if m.peers.wire, err = transport.NewTransport(cfg.PeerTLSInfo, peerInterval); err != nil {
		return nil, fmt.Errorf("--etcd-cacert, --etcd-cert, --etcd-key: %w", err)
	}
	known, err := m.admit(ctx, cfg, all)
	if err != nil {
		return nil, err
	}
	if err := logFatalErrors(cfg, log); err != nil {
		return nil, fmt.Errorf("start a member of etcd: %w", err)
	}
	if m.server, err = embed.StartEtcd(cfg); err != nil {
		return nil, fmt.Errorf("start a member of etcd: %w; its log is %s", err, m.log)
	}
	m.client = v3client.New(m.server.Server)
	m.watching, m.endWatch = context.WithCancelCause(context.Background())
	m.watcher.Go(func() { m.watch(known) })
	for {
		select {
		case <-m.server.Server.ReadyNotify():
			m.noteRun()
			m.watcher.Go(m.noteRuns)
			return m, nil
		case err = <-m.server.Err():
			err = cmp.Or(m.stopped(), fmt.Errorf("member of etcd: %w; its log is %s", err, m.log))
		case <-m.server.Server.StopNotify():
			err = m.stopped()
		case <-ctx.Done():
			err = context.Cause(ctx)
		case <-time.After(5 * time.Second):
			m.logWait(ctx, log, o)
			continue
		}
		return nil, errors.Join(err, m.close())
	}
}

// admit returns an error if the member must not start with its directory. Otherwise it completes cfg.
func (m *member) admit(ctx context.Context, cfg *embed.Config, all types.URLsMap) (known marks, err error) {
	if err := backup.CheckOwner(m.dir); err != nil {
		return known, err
	}
	empty := !wal.Exist(datadir.ToWALDir(m.dir))
	switch _, err := os.Stat(filepath.Join(m.dir, backup.MemberRestoreDir)); {
	case err == nil && empty:
		return known, backup.ErrUnfinished
	case empty && backup.IsMasterDir(m.dir):
		return known, fmt.Errorf("%s has the registry of a single master, which etcd cannot read. Move it with proffer backup --registry %[1]s FILE, "+
			"and proffer restore --registry etcd:NEWDIR FILE. See %s", m.dir, manual)
	}
	if err := sandbox.MakePrivate(m.dir); err != nil {
		return known, err
	}
	if empty {
		added, err := joins(m.peers.ask(ctx, peerInterval), all[cfg.Name])
		if err != nil {
			return known, err
		}
		if added {
			cfg.ClusterState = embed.ClusterStateFlagExisting
		}
	}
	if known, err = openMarks(m.dir, cfg.Name, all, empty); err == nil && !empty {
		err = known.check(m.peers.ask(ctx, peerTimeout), m.dir)
	}
	cfg.AdvertiseClientUrls[0].Fragment = known.ByName[cfg.Name]
	return known, cmp.Or(err, context.Cause(ctx)) // an interrupt must not look like peers that do not answer
}

// watch remembers the marks of the other members. It stops this one if they turn out to be a new cluster, such as after a network fault.
func (m *member) watch(known marks) {
	for asked := time.Now(); m.watching.Err() == nil; {
		if now := known.with(m.server.Server.Cluster().Members()); !maps.Equal(now.ByName, known.ByName) && now.write(m.dir) == nil {
			known = now
		}
		if time.Since(asked) > peerInterval {
			if err := known.check(m.peers.ask(m.watching, peerTimeout), m.dir); err != nil {
				m.endWatch(err)
				m.server.Server.HardStop()
			}
			asked = time.Now()
		}
		select {
		case <-m.watching.Done():
		case <-time.After(markInterval):
		}
	}
}

// stopped returns why the member has stopped, or nil if it runs.
func (m *member) stopped() error {
	select {
	case <-m.server.Server.StopNotify():
		return cmp.Or(context.Cause(m.watching),
			fmt.Errorf("this master's member of etcd has stopped, because it was removed or its disk failed; see %s, and %s", m.log, replaceMember))
	default:
		return nil
	}
}

// logWait says why the member is not ready.
func (m *member) logWait(ctx context.Context, log *slog.Logger, o *options) {
	if err := errors.Join(o.ownExpired(), m.peers.badCertificates(ctx)); err != nil {
		log.Error("a certificate keeps the members of etcd apart", "cause", err)
	}
	for _, p := range m.peers.ask(ctx, peerTimeout) {
		if p.clusterID != m.server.Server.Cluster().ID().String() {
			log.Warn("another master belongs to another cluster of etcd. All need the same --etcd-cluster. After proffer restore on one master, "+
				"start that one first, and the others with empty directories", "member", p.name)
		}
	}
	log.Warn("waiting for other members of etcd: more than half of them must run", "cluster", o.cluster, "log", m.log)
}

// logFatalErrors ends this process with a line in the master's log if etcd cannot go on. Its own log may be on the disk that failed.
func logFatalErrors(cfg *embed.Config, log *slog.Logger) error {
	if err := cfg.Validate(); err != nil { // it opens etcd's log
		return err
	}
	cfg.EnableLogRotation = false // it is set up already
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(cfg.GetLogger().WithOptions(exitOnFatal(func(cause string) {
		text, cure := "this master's member of etcd has failed; is its disk full?", "make room on the disk. If that does not help, "+replaceMember
		if strings.HasPrefix(cause, "tocommit(") { // the leader of etcd knows that this member had more
			text, cure = "this master's directory is an old copy, or has lost data", replaceMember+". For backups use proffer backup and proffer restore"
		}
		log.Error(text, "cure", cure+". See "+manual, "cause", cause, "log", cfg.LogOutputs[0])
	})))
	return nil
}

// exitOnFatal calls report and ends this process, where etcd would panic or exit without a word to the operator.
func exitOnFatal(report func(cause string)) zap.Option {
	return zap.Hooks(func(e zapcore.Entry) error {
		if e.Level >= zapcore.PanicLevel {
			report(e.Message)
			os.Exit(cli.ExitFail)
		}
		return nil
	})
}

func (m *member) close() error {
	m.endWatch(nil)
	m.watcher.Wait()
	err := m.client.Close()
	m.server.Close()
	if errors.Is(err, context.Canceled) { // it has no connection
		return nil
	}
	return err
}

// memberDir returns the absolute path of the DIR in etcd:DIR.
func memberDir(dir string) (string, error) {
	if dir == "" {
		return "", errors.New("etcd: names no directory; write etcd:DIR")
	}
	return filepath.Abs(dir)
}

// members returns the name of this member, and all members.
func (o *options) members() (name string, all types.URLsMap, err error) {
	if o.cluster == "" {
		return "", nil, errors.New("etcd:DIR needs --etcd-cluster NAME=URL,… with all masters; for an existing etcd write etcd://HOST:PORT")
	}
	if all, err = types.NewURLsMap(o.cluster); err != nil {
		return "", nil, fmt.Errorf("--etcd-cluster: %w; want NAME=URL,…", err)
	}
	host, _ := os.Hostname() // after an error --etcd-member is needed
	if name = cmp.Or(o.member, host); len(all[name]) != 1 {
		return "", nil, fmt.Errorf("--etcd-cluster must name the member %q exactly once; add %s=URL, or set the name with --etcd-member", name, name)
	}
	return name, all, nil
}

// socketOf returns where a running member serves clients: etcdctl and proffer backup, of the user who started the master.
func socketOf(dir string) url.URL {
	return url.URL{Scheme: "unix", Path: filepath.Join(dir, "etcd.sock")}
}

func (o *options) memberConfig(dir string, insecure bool) (*embed.Config, types.URLsMap, error) {
	name, all, err := o.members()
	if err != nil {
		return nil, nil, err
	}
	if dir, err = memberDir(dir); err != nil {
		return nil, nil, err
	}
	peer := all[name][0]
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir, cfg.InitialCluster = name, dir, o.cluster
	cfg.AdvertisePeerUrls, cfg.ListenPeerUrls = all[name], []url.URL{bindable(peer)}
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = []url.URL{socketOf(dir)}, []url.URL{socketOf(dir)}
	cfg.AutoCompactionMode, cfg.AutoCompactionRetention = embed.CompactorModePeriodic, history
	cfg.LogOutputs, cfg.EnableLogRotation, cfg.LogRotationConfigJSON = []string{filepath.Join(dir, "etcd.log")}, true, rotation
	if peer.Scheme == "https" {
		cfg.PeerTLSInfo = o.tls
		cfg.PeerTLSInfo.ClientCertAuth = true
		if o.tls.CertFile == "" || o.tls.KeyFile == "" || o.tls.TrustedCAFile == "" {
			return nil, nil, errors.New("--etcd-cluster has https URLs: they need --etcd-cacert, --etcd-cert and --etcd-key")
		}
		if err := o.checkMemberTLS(); err != nil {
			return nil, nil, err
		}
	} else if ip := net.ParseIP(peer.Hostname()); !insecure && peer.Hostname() != "localhost" && !(ip != nil && ip.IsLoopback()) {
		return nil, nil, fmt.Errorf("--etcd-cluster: other machines could write the registry at %s; use https URLs, or --insecure to allow this", peer.String())
	}
	return cfg, all, nil
}

// isTranslated reports whether this machine lacks an address by which others reach it.
func isTranslated(ip net.IP) bool {
	if !ip.IsGlobalUnicast() {
		return false
	}
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: ip})
	if err == nil {
		l.Close()
	}
	return errno.Is(err, syscall.EADDRNOTAVAIL)
}

// bindable returns the address on which the member with the URL u listens: its IP address, or all addresses if u has a host name.
// With HTTPS it also takes all addresses if a router translates that of u.
func bindable(u url.URL) url.URL {
	if ip := net.ParseIP(u.Hostname()); ip == nil && u.Hostname() != "localhost" || u.Scheme == "https" && isTranslated(ip) {
		u.Host = net.JoinHostPort("::", u.Port())
	}
	return u
}
