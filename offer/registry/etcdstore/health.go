package etcdstore

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Health returns nil if a master could lead with this Store now: a majority of etcd's members answers, and etcd accepts writes.
// Otherwise the error says what to do. It waits for 5 s at most, and changes nothing.
func (s *Store) Health(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	if _, err := s.getWithin(ctx, writeTime, s.prefix+leader); err != nil {
		return fmt.Errorf("%w; check that more than half of etcd's members run, that this master's member was not removed, and that its user is valid", err)
	}
	alarms, _, err := again(ctx, writeTime, func(ctx context.Context) (*clientv3.AlarmResponse, error) {
		return readInTime(ctx, s, s.client.AlarmList)
	})
	if errors.Is(err, rpctypes.ErrPermissionDenied) { // only etcd's root may ask
		return nil
	}
	if err != nil {
		return explain(ctx, "read the alarms", err)
	}
	for _, a := range alarms.Alarms {
		switch a.Alarm {
		case pb.AlarmType_NOSPACE:
			return fmt.Errorf("etcdstore: member %x of etcd is out of space, so etcd refuses writes; run etcdctl compact, defrag and alarm disarm", a.MemberID)
		case pb.AlarmType_CORRUPT:
			return fmt.Errorf("etcdstore: the data of member %x of etcd is damaged, so etcd refuses writes; replace that member", a.MemberID)
		}
	}
	return nil
}
