package etcdstore

import (
	"context"
	"errors"
	"fmt"
)

// maxEmbeddedReads limits the reads that an embedded member has under way, including abandoned ones. A healthy master has about seven.
const maxEmbeddedReads = 16

// isEmbedded reports whether the member of etcd is in this process.
func (s *Store) isEmbedded() bool { return s.client.ActiveConnection() == nil }

// checkMember returns when ctx ends, or when an embedded member has stopped answering reads. Such a member may still forward the renewals
// of the lease, so its master would lead for good. An external etcd is not checked, because another master would be no better off.
func (s *Store) checkMember(ctx context.Context) error {
	if !s.isEmbedded() {
		<-ctx.Done()
		return ctx.Err()
	}

	// If the disks of all members are slow, a read takes many seconds, and a failover only harms. So one read may use all the time.
	timeout := s.lease + readTime
	for ; ctx.Err() == nil; sleep(ctx, s.lease/renewals) {
		reading, cancel := context.WithTimeout(ctx, timeout)
		_, err := s.getWithin(reading, timeout, s.prefix+leader)
		isUnanswered := err != nil && errors.Is(reading.Err(), context.DeadlineExceeded)
		cancel()

		if isUnanswered {
			return fmt.Errorf("%w for %v; check its disk, and its links to the other members", errUnread, timeout)
		}
	}
	return ctx.Err()
}

// readInTime calls read, and returns when ctx ends at the latest.
//
// An embedded member may miss that deadline: it serves a read on the caller's goroutine, and logs a slow one to a disk that may hang. So
// the read gets a goroutine of its own, which is abandoned at the deadline. Close waits for it, because the member must outlive its reads.
func readInTime[A any](ctx context.Context, s *Store, read func(context.Context) (A, error)) (A, error) {
	if !s.isEmbedded() {
		return read(ctx)
	}

	var none A
	owner := s.election // the store of runs is never closed
	select {
	case owner.embeddedReads <- struct{}{}:
	case <-ctx.Done():
		return none, ctx.Err()
	}

	type result struct {
		answer A
		err    error
	}
	done := make(chan result, 1)
	serve := func() {
		answer, err := read(ctx)
		<-owner.embeddedReads
		done <- result{answer, err}
	}
	if err := owner.run(serve); err != nil {
		serve() // a closed Store can still read, but starts no goroutine
	}

	select {
	case r := <-done:
		return r.answer, r.err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}
