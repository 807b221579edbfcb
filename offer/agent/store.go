package agent

import (
	"context"
	"errors"
	"maps"
	"slices"
)

// Record is one change of an agent's checkpoint: it sets Key to Value, or with Delete removes Key, which may be missing. Seq counts
// from 1 in each run of the agent.
type Record struct {
	Seq    uint64
	Key    string // not empty, at most MaxKey bytes
	Value  []byte // at most MaxValue bytes; nil with Delete. It must not be changed afterwards
	Delete bool
}

// Bounds of one record in a Store.
const (
	MaxKey   = 2 << 10
	MaxValue = 16 << 20
)

// Errors of stores.
var (
	// ErrStoreCorrupt means that the contents of a store cannot be read.
	ErrStoreCorrupt = errors.New("agent: checkpoint corrupt")
	// ErrStoreClosed means that the store was closed.
	ErrStoreClosed = errors.New("agent: checkpoint closed")
	// ErrStoreRecord means that a record has no key, is too large, or has both a value and Delete. Nothing of the call was written.
	ErrStoreRecord = errors.New("agent: invalid record")
)

// Store stores an agent's checkpoint. It has one caller at a time.
type Store interface {
	// Load calls each for every key, sorted by bytes. If each returns an error, Load stops and returns it. The values must not be
	// changed afterwards.
	Load(ctx context.Context, each func(key string, value []byte) error) error
	// Save makes the changes in order. They are durable when it returns nil. A crash before that may leave some of the first
	// records, complete and without a gap, or none or all. After an error other than ErrStoreRecord it is unknown which are stored,
	// and the agent ends. The store may keep the values of records, but not the slice.
	Save(ctx context.Context, records []Record) error
}

// CheckRecords checks the records of one Save by the rules of all stores. The error wraps ErrStoreRecord.
func CheckRecords(records []Record) error {
	for _, r := range records {
		switch {
		case r.Key == "":
			return fault(ErrStoreRecord, "record %d has no key", r.Seq)
		case r.Delete && r.Value != nil:
			return fault(ErrStoreRecord, "the deletion of %q has a value", r.Key)
		case len(r.Key) > MaxKey:
			return fault(ErrStoreRecord, "a key of %d bytes; %d are allowed", len(r.Key), MaxKey)
		case len(r.Value) > MaxValue:
			return fault(ErrStoreRecord, "the value of %q has %d bytes; %d are allowed", r.Key, len(r.Value), MaxValue)
		}
	}
	return nil
}

// Memory is a [Store] in memory, for tests and simulations: to restart an agent, pass it the Memory of its former run. The zero value
// is empty.
type Memory struct{ data map[string][]byte }

var _ Store = (*Memory)(nil)

// NewMemory returns an empty store.
func NewMemory() *Memory { return &Memory{} }

// Load calls each for every key.
func (s *Memory) Load(ctx context.Context, each func(key string, value []byte) error) error {
	for _, k := range slices.Sorted(maps.Keys(s.data)) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := each(k, s.data[k]); err != nil {
			return err
		}
	}
	return nil
}

// Save makes all changes, or none if it returns an error.
func (s *Memory) Save(ctx context.Context, records []Record) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := CheckRecords(records); err != nil {
		return err
	}
	for _, r := range records {
		switch {
		case r.Delete:
			delete(s.data, r.Key)
		case s.data == nil:
			s.data = map[string][]byte{r.Key: r.Value}
		default:
			s.data[r.Key] = r.Value
		}
	}
	return nil
}

// Len returns the number of keys.
func (s *Memory) Len() int { return len(s.data) }
