package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"

	"github.com/proffer-go/proffer/internal/base/dirs"
)

// This file keeps a member of etcd out of a cluster that does not fit its directory.
//
// etcd derives its ids from --etcd-cluster. So if emptied masters create a new cluster, etcd takes it for the old cluster, and
// would mix their data. Therefore each directory has a random mark. A member publishes it as the fragment of its client URL, and remembers
// the marks of the others. If most marks have changed, the others are a new cluster.

const (
	manual        = "docs/cluster/etcd.md"
	replaceMember = "replace this member: on another master run etcdctl member remove and etcdctl member add, then start this one with an empty directory"
)

// peer is what another member says about its cluster.
type peer struct {
	name      string
	clusterID string
	members   []*membership.Member
	failed    error // why it did not answer
}

// peers are the other members of --etcd-cluster.
type peers struct {
	urls types.URLsMap
	wire http.RoundTripper
}

// ask returns the peers that answer in time.
func (p peers) ask(ctx context.Context, limit time.Duration) []peer {
	return slices.DeleteFunc(p.askAll(ctx, limit), func(p peer) bool { return len(p.members) == 0 })
}

// badCertificates returns an error for each peer whose certificate this member refuses.
func (p peers) badCertificates(ctx context.Context) (err error) {
	for _, other := range p.askAll(ctx, peerTimeout) {
		err = errors.Join(err, badCertificate(other.name, other.failed))
	}
	return err
}

func (p peers) askAll(ctx context.Context, limit time.Duration) (all []peer) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	names := slices.Sorted(maps.Keys(p.urls))
	all = make([]peer, len(names))
	var asking sync.WaitGroup
	for i, name := range names {
		asking.Go(func() { all[i] = p.askOne(ctx, name) })
	}
	asking.Wait()
	return all
}

func (p peers) askOne(ctx context.Context, name string) peer {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.urls[name][0].String()+"/members", nil)
	if err != nil {
		return peer{}
	}
	r.Close = true
	answer, err := p.wire.RoundTrip(r)
	if err != nil {
		return peer{name: name, failed: err}
	}
	defer answer.Body.Close()
	found := peer{name: name, clusterID: answer.Header.Get("X-Etcd-Cluster-ID")}
	if json.NewDecoder(io.LimitReader(answer.Body, 1<<20)).Decode(&found.members) != nil || slices.Contains(found.members, nil) {
		return peer{}
	}
	return found
}

// joins is for a member with an empty directory, whose peers have these URLs. It reports whether the others wait for it to join them.
// Otherwise it founds the cluster with them.
func joins(others []peer, own types.URLs) (bool, error) {
	listed, ran := false, false
	for _, p := range others {
		for _, m := range p.members {
			if !slices.Equal(m.PeerURLs, own.StringSlice()) {
				continue
			}
			if m.Name == "" {
				return true, nil
			}
			listed, ran = true, ran || len(m.ClientURLs) > 0
		}
	}
	switch {
	case ran:
		return false, fmt.Errorf("the directory is empty, but the other masters know this member of etcd with data. If more than half of the masters "+
			"still have their data, %s. Otherwise stop one that has, and use proffer backup and proffer restore. See %s", replaceMember, manual)
	case len(others) > 0 && !listed:
		return false, fmt.Errorf("the etcd of master %s has no member at %s; on that master run etcdctl member add, or correct --etcd-cluster. See %s",
			others[0].name, own, manual)
	}
	return false, nil
}

// marks are the marks of directories, as one member remembers them.
type marks struct {
	Self   string            `json:"self"`    // the name of the member
	ByName map[string]string `json:"members"` // also its own
}

func marksFile(dir string) string { return filepath.Join(dir, "member", "marks.json") }

// openMarks returns the marks in the directory of a member. It makes a mark for a directory that is empty or has none.
func openMarks(dir, name string, all types.URLsMap, empty bool) (marks, error) {
	var m marks
	text, err := os.ReadFile(marksFile(dir))
	if err == nil && !empty {
		err = json.Unmarshal(text, &m)
	}
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return m, fmt.Errorf("%s: %w; repair or remove this file", marksFile(dir), err)
	case m.Self != name && all[m.Self] != nil:
		return m, fmt.Errorf("the directory belongs to the member %s, not to %s. Correct --etcd-member. If it is a copy, %s. See %s", m.Self,
			name, replaceMember, manual)
	case m.ByName[name] != "":
		return m, nil
	}
	m = marks{name, map[string]string{name: rand.Text()[:12]}}
	return m, m.write(dir)
}

func (m marks) write(dir string) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	name := marksFile(dir)
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return dirs.Replacement{Path: name}.Write(text)
}

// published returns the marks of the members that have one, by their names.
func published(members []*membership.Member) map[string]string {
	all := map[string]string{}
	for _, m := range members {
		for _, text := range m.ClientURLs {
			if u, err := url.Parse(text); err == nil && u.Fragment != "" {
				all[m.Name] = u.Fragment
			}
		}
	}
	return all
}

// changed returns the names of the members with another mark than the remembered one. most is true if they are more than half.
func (m marks) changed(members []*membership.Member) (names []string, most bool) {
	for name, mark := range published(members) {
		if known := m.ByName[name]; known != "" && known != mark {
			names = append(names, name)
		}
	}
	return names, len(names) > len(members)/2
}

// with returns m with the marks that its cluster shows now. It ignores the marks of a new cluster.
func (m marks) with(members []*membership.Member) marks {
	if _, most := m.changed(members); most {
		return m
	}
	next := marks{m.Self, maps.Clone(m.ByName)}
	maps.Copy(next.ByName, published(members))
	next.ByName[m.Self] = m.ByName[m.Self]
	return next
}

// check returns an error if a peer belongs to a new cluster. Its own mark must have changed: otherwise that peer is the one with old data.
func (m marks) check(others []peer, dir string) error {
	for _, p := range others {
		if names, most := m.changed(p.members); most && slices.Contains(names, p.name) {
			return fmt.Errorf("the other masters have founded a new cluster, without the data in this directory. To keep this data, stop all masters, run "+
				"proffer backup --registry etcd:%s FILE, and then proffer restore. To keep their data, start this master with an empty directory. See %s", dir, manual)
		}
	}
	return nil
}
