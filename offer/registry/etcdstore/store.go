package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/offer/registry"
	"github.com/proffer-go/proffer/transport"
)

// DefaultLease is how long other masters wait after the leader last renewed its lease.
const DefaultLease = 10 * time.Second

// Store is a registry in etcd, and the election of its master. See the package comment. [Store.Load] and [Store.Commit] are for one caller
// at a time; the other methods may be called from any goroutine.
type Store struct {
	client *clientv3.Client
	own    io.Closer // client, if it is closed with the Store
	prefix string    // ends with a slash
	lease  time.Duration
	late   bool // AnnounceWhenReady

	election *Store               // whose leader key fences the commits; usually this Store
	lead     atomic.Pointer[lead] // the latest lead; every commit checks that it is still valid; nil: no check

	// What Load and Commit know of the registry.
	known   bool              // the fields below are valid, and no copying is pending
	at      registry.Revision // revision of head
	pending int64             // revision of pending; 0 if that key does not exist
	long    map[string]int    // keys that have pieces under more/, and how many

	embeddedReads chan struct{} // a semaphore; see readInTime

	running context.Context // ends with Close
	end     context.CancelFunc
	mu      sync.Mutex // guards closed, and prevents additions to busy after Close
	closed  bool
	busy    sync.WaitGroup
}

var (
	_ registry.Store      = (*Store)(nil)
	_ transport.Contender = (*Store)(nil)
	_ transport.Detector  = (*Store)(nil)
)

// An Option changes how a [Store] is made.
type Option func(*Store)

// WithLease sets the lease of a leader, in whole seconds. etcd allows no lease below 1.5 times its own election timeout: 2 s by default.
func WithLease(d time.Duration) Option {
	return func(s *Store) { s.lease = max(d.Round(time.Second), time.Second) }
}

// AnnounceWhenReady makes Detect name a leader only after its first commit. By then the leader has read the registry, so agents need
// not wait for it. It is for masters: an election without a registry has no commits.
func AnnounceWhenReady() Option { return func(s *Store) { s.late = true } }

// New returns a Store whose keys begin with prefix. Masters with the same prefix belong to one cluster. New sends no request to etcd.
// Use a Store for one master at a time.
func New(client *clientv3.Client, prefix string, opts ...Option) *Store {
	s := &Store{client: client, prefix: strings.TrimSuffix(prefix, "/") + "/", lease: DefaultLease}
	s.election = s
	s.embeddedReads = make(chan struct{}, maxEmbeddedReads)
	s.running, s.end = context.WithCancel(context.Background())
	for _, o := range opts {
		o(s)
	}
	return s
}

// Runs returns a second store, for the runs of proffer submit. Its keys begin with runs/ after the prefix of s. Like s, it refuses the
// commits of a master that has lost its lease. Package daemon calls this method.
func (s *Store) Runs() registry.Store {
	runs := New(s.client, s.prefix+inRuns)
	runs.election = s
	return runs
}

// Close gives up the lead, and waits until etcd knows that, for 5 s at most. It also waits for the reads of an embedded member, whose disk
// may hang. It does not close the client that New was given.
func (s *Store) Close() error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.end()
	s.busy.Wait()
	if s.own != nil {
		return s.own.Close()
	}
	return nil
}

// run runs f in a goroutine, unless the Store is closed. Close waits for f.
func (s *Store) run(f func()) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return fmt.Errorf("etcdstore: %w", registry.ErrClosed)
	}
	s.busy.Go(f)
	return nil
}

// Load yields everything in the registry.
func (s *Store) Load(ctx context.Context, each func(registry.Op) error) (registry.Revision, error) {
	revision, err := s.inspect(ctx)
	if err != nil {
		return 0, err
	}
	next, end := s.prefix+inData, clientv3.GetPrefixRangeEnd(s.prefix+inData)
	for more := true; more; {
		page, err := s.get(ctx, next, clientv3.WithRange(end), clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
		if err != nil {
			return 0, err
		}
		for _, kv := range page.Kvs {
			key, value := strings.TrimPrefix(string(kv.Key), s.prefix+inData), kv.Value
			for i := range s.long[key] {
				piece, err := s.get(ctx, s.prefix+pieceKey(key, i), clientv3.WithRev(revision))
				if err == nil && len(piece.Kvs) == 0 {
					err = fmt.Errorf("%w: piece %d of %q is missing", registry.ErrCorrupt, i+1, key)
				}
				if err != nil {
					return 0, err
				}
				value = append(value, piece.Kvs[0].Value...)
			}
			if err := each(registry.Op{Key: key, Value: value}); err != nil {
				return 0, err
			}
			next = string(kv.Key) + "\x00"
		}
		more = page.More
	}
	return s.at, ctx.Err()
}

// Commit writes ops in one transaction, or in several if they are too large for that. It compares the leader key if this Store was ever
// elected.
func (s *Store) Commit(ctx context.Context, at registry.Revision, ops []registry.Op) (registry.Revision, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	if err := registry.Check(ops); err != nil {
		return 0, err
	}
	if !s.known || s.at != at {
		if _, err := s.inspect(ctx); err != nil {
			return 0, err
		}
	}
	if s.at != at {
		return 0, registry.Stale(at, s.at)
	}
	writes, resized := s.split(ops)
	s.known = false // until this commit is done
	next, err := s.write(ctx, batches(writes))
	if err != nil {
		return 0, err
	}
	s.at, s.pending = next, 0
	for key, pieces := range resized {
		s.long[key] = pieces
		if pieces == 0 {
			delete(s.long, key)
		}
	}
	return next, nil
}

// explain adds the purpose of a request to its error. If the caller's context has ended, that is reported as the cause.
func explain(ctx context.Context, what string, err error) error {
	if ctx.Err() != nil && !errors.Is(err, ctx.Err()) {
		return fmt.Errorf("etcdstore: %s: %w: %w", what, ctx.Err(), err)
	}
	return fmt.Errorf("etcdstore: %s: %w", what, err)
}
