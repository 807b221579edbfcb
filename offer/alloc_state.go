package offer

import (
	"github.com/proffer-go/proffer/offer/internal/amount"
	"github.com/proffer-go/proffer/offer/internal/entitle"
	"github.com/proffer-go/proffer/offer/internal/keep"
	"github.com/proffer-go/proffer/offer/internal/next"
	"github.com/proffer-go/proffer/offer/internal/refusal"
	"github.com/proffer-go/proffer/role"
	"github.com/proffer-go/proffer/role/quota"
)

// This file has the part of an allocator that holds its records.

// allocState is the part of an Allocator around allocEnv. It has the records and their sums, and its methods answer questions about them. They cannot
// request a cycle, or reach the borrowers. They stand in the files of their features.
type allocState struct {
	allocEnv
	set settings

	agents     table[AgentID, agent]
	frameworks table[FrameworkID, framework]
	clients    table[struct{}, client]
	roles      table[role.Name, node] // the root is 0, without a record
	offers     offerTable
	cluster    cluster

	// The parts, which do not know each other.
	order    next.Order   // which client is next
	quota    entitle.Tree // how much a role may have
	refusals refusal.Book // refusals and turns

	keeper  *keep.Keeper // room that is kept for waiting jobs; nil without Rules.KeepWhole
	gangs   amount.Set   // clients whose hints have gangs that are offered room for all members at once
	wishing amount.Set   // clients whose hints have Leftovers or Prefer; it may still have the number of a removed one
	figures figures
}

// settings are set by an operator.
type settings struct {
	weights role.Weights
	quota   quota.Tree
	hosts   map[string]bool // hosts that may be offered; nil: all
}

// cluster has sums over all agents. Most sums over roles and clients are not stored but computed on request.
type cluster struct {
	totals        amount.Vec
	revocable     amount.Vec // of totals
	freeRevocable amount.Vec // of revocable
	heldRevocable amount.Vec // offered and allocated; it may exceed revocable
	taken         amount.Vec // offered and allocated reservations
	hashes        []uint64   // by agent, close in memory for searches
	scarce        amount.Set // agents with scarce resources
	offerable     amount.Set // agents that can be offered
	open          amount.Set // agents with free resources
	roomy         amount.Set // those whose free part passes the minimum; only with a keeper
	roomyOrCPUs   amount.Set // the same, and those with free cpus
}

func (s *cluster) setHash(g *agent) {
	for int(g.index) >= len(s.hashes) {
		s.hashes = append(s.hashes, 0)
	}
	s.hashes[g.index] = g.hash
}
