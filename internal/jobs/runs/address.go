package runs

import (
	"cmp"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

const (
	maxStoredPorts = 16 // of one task
	// MaxListedPorts limits the ports in a row.
	MaxListedPorts = 100
)

func (s *spec) hasPorts() bool { return s.Needs.Quantity("ports") > 0 || s.Nodes > 0 }

// addresses returns host:port of the running commands of a run, in the order of their indexes. The port is their PORT0.
func (s *Service) addresses(principal, id string) ([]string, error) {
	r, err := s.find(principal, id, (*ownerFramework).view)
	switch {
	case err != nil:
		return nil, err
	case !r.Spec.hasPorts():
		return nil, refuse(http.StatusConflict, "%s has no port; submit it with --port or --ports", id)
	case r.ended() || r.Killed != "":
		return nil, refuse(http.StatusConflict, "%s has ended or was killed; proffer why says how", id)
	}
	var unreachable []string
	if r.live != nil {
		unreachable = r.live.Unreachable()
	}
	all := []string{}
	for _, position := range r.positions(r.launched, Launched, Running) {
		if f := r.fate(position); f.State == Running && !f.Killed && f.Ports != "" && !slices.Contains(unreachable, f.Host) {
			port, _, _ := strings.Cut(f.Ports, ",")
			all = append(all, net.JoinHostPort(cmp.Or(f.IP, f.Host), port))
		}
	}
	return all, nil
}

// ports returns the lowest ports of the launched commands, each once.
func (r *run) ports() (all []int) {
	if !r.Spec.hasPorts() {
		return nil
	}
	for _, position := range r.positions(r.launched, Launched, Running) {
		for text := range strings.SplitSeq(r.fate(position).Ports, ",") {
			if n, err := strconv.Atoi(text); err == nil {
				all = append(all, n)
			}
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	return all[:min(len(all), MaxListedPorts)]
}
