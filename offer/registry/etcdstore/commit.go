package etcdstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/gob"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/proffer-go/proffer/offer/registry"
)

// Keys, after the prefix. The package comment says what they hold.
const (
	leader    = "leader"
	head      = "head"
	pending   = "pending"
	inPending = "pending/"
	inData    = "data/"
	inMore    = "more/"
	inRuns    = "runs/"
	inMasters = "masters/"
)

// These sizes fit etcd's default limits: 128 operations and 1.5 MiB per transaction.
const (
	maxOps    = 120
	maxBytes  = 1 << 20
	pieceSize = 512 << 10 // of a value
	pageSize  = 2000      // keys that are read at a time
)

func pieceKey(key string, i int) string { return fmt.Sprintf("%s%s/%04d", inMore, key, i) }
func partKey(i int) string              { return fmt.Sprintf("%s%04d", inPending, i) }

// split turns registry operations into operations on etcd keys. A long value needs several keys. resized has the new number of pieces
// under more/, for each key whose number changes.
func (s *Store) split(ops []registry.Op) (writes []registry.Op, resized map[string]int) {
	resized = map[string]int{}
	for _, o := range ops {
		value := o.Value[:min(len(o.Value), pieceSize)]
		rest := o.Value[len(value):]
		writes = append(writes, registry.Op{Key: inData + o.Key, Value: value, Delete: o.Delete})
		pieces := 0
		for ; len(rest) > 0; pieces++ {
			n := min(len(rest), pieceSize)
			writes = append(writes, registry.Op{Key: pieceKey(o.Key, pieces), Value: rest[:n]})
			rest = rest[n:]
		}
		had := s.long[o.Key]
		for i := pieces; i < had; i++ {
			writes = append(writes, registry.Op{Key: pieceKey(o.Key, i), Delete: true})
		}
		if pieces != had {
			resized[o.Key] = pieces
		}
	}
	return writes, resized
}

// batches groups operations so that each group fits into one transaction.
func batches(writes []registry.Op) [][]registry.Op {
	all, size := [][]registry.Op{nil}, 0
	for _, w := range writes {
		last := &all[len(all)-1]
		if n := len(w.Key) + len(w.Value); len(*last) == maxOps || size+n > maxBytes {
			all, size = append(all, nil), 0
			last = &all[len(all)-1]
		}
		*last = append(*last, w)
		size += len(w.Key) + len(w.Value)
	}
	return all
}

func (s *Store) ops(batch []registry.Op) []clientv3.Op {
	out := make([]clientv3.Op, 0, len(batch)+2)
	for _, w := range batch {
		if w.Delete {
			out = append(out, clientv3.OpDelete(s.prefix+w.Key))
		} else {
			out = append(out, clientv3.OpPut(s.prefix+w.Key, string(w.Value)))
		}
	}
	return out
}

// write makes one commit of all batches, and returns the revision.
func (s *Store) write(ctx context.Context, all [][]registry.Op) (registry.Revision, error) {
	nonce := rand.Text()
	fence := []clientv3.Cmp{clientv3.Compare(clientv3.ModRevision(s.prefix+head), "=", int64(s.at))}
	commit := []clientv3.Op{clientv3.OpPut(s.prefix+head, nonce)}
	l := s.election.lead.Load()
	if l != nil {
		fence = append(fence, clientv3.Compare(clientv3.CreateRevision(s.election.prefix+leader), "=", l.key))
		if !l.told.Load() {
			commit = append(commit, s.election.opName(l))
		}
	}
	var at int64
	var err error
	if len(all) == 1 {
		at, err = s.transact(ctx, "commit", fence, slices.Concat(s.ops(all[0]), commit, []clientv3.Op{s.opForget()}), isHead(nonce))
		s.known = err == nil
	} else {
		at, err = s.writeInParts(ctx, fence, nonce, all, commit)
	}
	if err != nil {
		return 0, s.stale(err)
	}
	if l != nil {
		l.told.Store(true)
	}
	return registry.Revision(at), nil
}

// isHead finds the revision of a commit that was carried out although the answer was lost.
func isHead(nonce string) func(guards) int64 {
	return func(g guards) int64 {
		if !has(g.head, nonce) {
			return 0
		}
		return g.head.ModRevision
	}
}

func has(kv *mvccpb.KeyValue, value string) bool { return kv != nil && string(kv.Value) == value }

// opForget deletes pending and its parts.
func (s *Store) opForget() clientv3.Op {
	return clientv3.OpDelete(s.prefix+pending, clientv3.WithRange(clientv3.GetPrefixRangeEnd(s.prefix+inPending)))
}

// writeInParts writes the batches below pending, makes them valid with commit, which writes head, and copies them to their places.
func (s *Store) writeInParts(ctx context.Context, fence []clientv3.Cmp, nonce string, all [][]registry.Op, commit []clientv3.Op) (int64, error) {
	isMine := func(g guards) int64 {
		if !has(g.pending, nonce) {
			return 0
		}
		return g.pending.ModRevision
	}
	_, err := s.transact(ctx, "begin a large commit", append(fence, clientv3.Compare(clientv3.ModRevision(s.prefix+pending), "=", s.pending)),
		[]clientv3.Op{clientv3.OpPut(s.prefix+pending, nonce), clientv3.OpDelete(s.prefix+inPending, clientv3.WithPrefix())}, isMine)
	if err != nil {
		return 0, err
	}
	mine := append(fence, clientv3.Compare(clientv3.Value(s.prefix+pending), "=", nonce))
	for i, batch := range all {
		var part bytes.Buffer
		if err := gob.NewEncoder(&part).Encode(batch); err != nil {
			return 0, fmt.Errorf("etcdstore: encode a part of a commit: %w", err)
		}
		what := fmt.Sprintf("write part %d of %d of a commit", i+1, len(all))
		if _, err := s.transact(ctx, what, mine, []clientv3.Op{clientv3.OpPut(s.prefix+partKey(i), part.String())}, nil); err != nil {
			return 0, err
		}
	}
	at, err := s.transact(ctx, "commit", mine, commit, isHead(nonce))
	if err != nil {
		return 0, err
	}
	err = s.copyParts(ctx, at, func(i int) ([]registry.Op, error) {
		if i == len(all) {
			return nil, nil
		}
		return all[i], nil
	})
	s.known = err == nil // the commit is valid even after an error; the next Load or Commit finishes the copying
	return at, nil
}

// copyParts copies the parts of the commit at revision at to their final keys, and deletes the parts. Several stores may do this
// concurrently, because they write the same data. If a later commit exists, the copying is already finished. next returns part i, or nil
// after the last part.
func (s *Store) copyParts(ctx context.Context, at int64, next func(i int) ([]registry.Op, error)) error {
	current := []clientv3.Cmp{clientv3.Compare(clientv3.ModRevision(s.prefix+head), "=", at)}
	for i := 0; ; i++ {
		batch, err := next(i)
		if err != nil {
			return err
		}
		ops := s.ops(batch)
		if batch == nil {
			ops = append(ops, s.opForget())
		}
		_, err = s.transact(ctx, "copy the parts of a commit", current, ops, nil)
		if errors.As(err, new(refused)) {
			return nil
		}
		if err != nil || batch == nil {
			return err
		}
	}
}

// inspect reads the state for Load and Commit, and finishes the copying of a large commit if necessary. It returns the revision of etcd
// that it read.
func (s *Store) inspect(ctx context.Context) (int64, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}

	read := func(ctx context.Context) (*clientv3.TxnResponse, error) {
		return s.client.Txn(ctx).Then(clientv3.OpGet(s.prefix+head), clientv3.OpGet(s.prefix+pending),
			clientv3.OpGet(s.prefix+inMore, clientv3.WithPrefix(), clientv3.WithKeysOnly())).Commit()
	}
	for s.known = false; ; {
		answer, _, err := again(ctx, readTime, func(ctx context.Context) (*clientv3.TxnResponse, error) { return readInTime(ctx, s, read) })
		if err != nil {
			return 0, explain(ctx, "read the registry's revision", err)
		}
		s.at, s.pending, s.long = 0, 0, map[string]int{}
		nonce := ""
		if kvs := answer.Responses[0].GetResponseRange().Kvs; len(kvs) > 0 {
			s.at, nonce = registry.Revision(kvs[0].ModRevision), string(kvs[0].Value)
		}
		if kvs := answer.Responses[1].GetResponseRange().Kvs; len(kvs) > 0 {
			s.pending = kvs[0].ModRevision
			if has(kvs[0], nonce) {
				if err := s.copyParts(ctx, int64(s.at), func(i int) ([]registry.Op, error) { return s.readPart(ctx, i) }); err != nil {
					return 0, err
				}
				continue
			}
		}
		for _, kv := range answer.Responses[2].GetResponseRange().Kvs {
			key := strings.TrimPrefix(string(kv.Key), s.prefix+inMore)
			s.long[key[:len(key)-len("/0000")]]++
		}
		s.known = true
		return answer.Header.Revision, nil
	}
}

// readPart returns a part of a valid commit, or nil if the part does not exist.
func (s *Store) readPart(ctx context.Context, i int) ([]registry.Op, error) {
	part, err := s.get(ctx, s.prefix+partKey(i))
	if err != nil || len(part.Kvs) == 0 {
		return nil, err
	}
	return decodePart(s.prefix+partKey(i), part.Kvs[0].Value)
}

func decodePart(key string, part []byte) (batch []registry.Op, err error) {
	if err := gob.NewDecoder(bytes.NewReader(part)).Decode(&batch); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", registry.ErrCorrupt, key, err)
	}
	return batch, nil
}

// stale says why a commit was refused.
func (s *Store) stale(err error) error {
	var r refused
	if !errors.As(err, &r) {
		return err
	}
	is := registry.Revision(0)
	if r.head != nil {
		is = registry.Revision(r.head.ModRevision)
	}
	switch l := s.election.lead.Load(); {
	case r.unclear && is != s.at: // this commit may have been carried out, and another one after it
		return fmt.Errorf("etcdstore: etcd did not answer a commit at revision %d in time, and is at revision %d now", s.at, is)
	case is != s.at:
		return registry.Stale(s.at, is)
	case l != nil && (r.leader == nil || r.leader.CreateRevision != l.key):
		return fmt.Errorf("%w: this master has lost its lease", registry.ErrStale)
	}
	return fmt.Errorf("%w: another master writes a large commit", registry.ErrStale)
}
