package replicas

import "slices"

// A clustered service is founded once, when all its replicas have volumes. These are the founders, and every later volume joins.
// Two groups of founders would each accept writes: a split brain.

// membership says how a volume came into a clustered service.
type membership string

const (
	joiner   membership = ""         // the safe default: it was added later, adopted, used without Config.Clustered, or its cluster was healthy
	founding membership = "founding" // a founder that has never been steady, so its volume may still be empty
	founder  membership = "founder"  // it has been steady, but no health check has shown that the cluster exists
)

// peer is the address of a replica.
type peer struct {
	Index  int    `json:"index"`
	Volume string `json:"volume"`
	Host   string `json:"host"`
	Ports  []int  `json:"ports,omitempty"`
}

func (s *Scheduler) awaitsFounding() bool { return s.cfg.Clustered && !s.record.Started }

// hasAddress reports whether r will keep its host and ports, and whether these are known.
func (s *Scheduler) hasAddress(r *replica) bool {
	v := r.Volume
	return v != nil && v.Stage == created && len(v.Ports) >= s.cfg.Ports
}

// awaitedPeer returns a replica that has no address yet, or nil.
func (s *Scheduler) awaitedPeer() *replica {
	for _, r := range s.wanted() {
		if !s.hasAddress(r) {
			return r
		}
	}
	return nil
}

// found allows the first start of a clustered service, as soon as that is safe.
func (s *Scheduler) found() {
	isComplete := s.awaitsFounding() && s.cfg.Count > 0 && s.awaitedPeer() == nil
	if !isComplete || s.mayHaveLostState() || s.isSearching() {
		return
	}

	s.record.Started = true
	s.record.Founders = s.currentPeers()
	for _, r := range s.wanted() {
		r.Volume.Membership = founding
	}
}

// retireFounders turns founders into joiners once the cluster is known to exist, because an emptied volume must not found it again. It
// drops the list of founders when none of them needs it any more.
func (s *Scheduler) retireFounders() {
	isHealthy := func(r *replica) bool { return r.Volume != nil && s.isSteady(r) && r.Task.hasPassed }
	clusterExists := slices.ContainsFunc(s.record.Replicas, isHealthy)

	isNeeded := false
	for _, r := range s.record.Replicas {
		v := r.Volume
		if v == nil {
			continue
		}

		if v.Membership == founding && s.isSteady(r) {
			v.Membership = founder
		}
		if v.Membership == founder && clusterExists {
			v.Membership = joiner
		}
		isNeeded = isNeeded || v.Membership == founding
	}

	if !isNeeded {
		s.record.Founders = nil
	}
}

func (s *Scheduler) currentPeers() (peers []peer) {
	for _, r := range s.wanted() {
		if s.hasAddress(r) {
			peers = append(peers, peer{Index: r.index, Volume: r.Volume.ID, Host: r.Volume.Host, Ports: r.Volume.Ports})
		}
	}
	return peers
}

// addPeers completes the argument of Config.Task.
func (s *Scheduler) addPeers(view *Replica, r *replica) {
	if !s.cfg.Clustered || r.Volume == nil {
		return
	}

	// A founder that starts late must not form a cluster of its own with the peers that are left.
	peers := s.record.Founders
	if r.Volume.Membership != founding {
		peers = s.currentPeers()
	}

	view.Joins = r.Volume.Membership == joiner
	view.Peers = make([]Replica, len(peers))
	for i, p := range peers {
		view.Peers[i] = Replica{Index: p.Index, Volume: p.Volume, Host: p.Host, Ports: slices.Clone(p.Ports)}
	}
}
