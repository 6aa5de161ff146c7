package consensus

import (
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/core"
)

// maxHeard limits how many servers' addresses are remembered, because any caller can report a server id and an address.
const maxHeard = 1024

// addresses tracks the Raft addresses of the other servers. Server ids never change, but addresses may, even all at
// once. So a stored address is only a hint. These are the sources, most reliable first:
//
//	heard   the latest address that the server reported, answered at, or committed while this node runs
//	peers   the address that --peers gives for the server's name
//	table   the address in the state when this node started
//	told    the address that another server reported for it
//	roster  the members' addresses saved before this node started, without their ids
//
// A wrong address causes only a failed call, because each connection names the server that it is meant for.
type addresses struct {
	own    string
	peers  []Peer
	roster []string

	mu     sync.Mutex
	latest map[raft.ServerID]string
	table  map[raft.ServerID]string
	told   map[raft.ServerID]string
}

func newAddresses(own string, peers []Peer, roster []string) *addresses {
	return &addresses{own: own, peers: peers, roster: roster, latest: map[raft.ServerID]string{}, told: map[raft.ServerID]string{}}
}

// of returns the most reliable known Raft address of a server, or "" if no address is known.
func (a *addresses) of(id raft.ServerID) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if address := a.latest[id]; address != "" {
		return address
	}
	for _, p := range a.peers {
		if p.Name == datadir.NodeName(id) {
			return p.Address
		}
	}
	if address := a.table[id]; address != "" {
		return address
	}
	return a.told[id]
}

// heard records an address that the server itself reported, or at which it answered.
func (a *addresses) heard(id raft.ServerID, address string) {
	if address == "" {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.latest[id]; known || len(a.latest) < maxHeard {
		a.latest[id] = address
	}
}

// toldOf records the addresses that another server reports for the members.
func (a *addresses) toldOf(members []IntroducedMember) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range members {
		if _, known := a.told[raft.ServerID(m.ServerID)]; m.Address != "" && (known || len(a.told) < maxHeard) {
			a.told[raft.ServerID(m.ServerID)] = m.Address
		}
	}
}

// committed loads the nodes' addresses from the replicated state. An address that changes while this node runs is
// treated as current. The addresses found at startup may be outdated.
func (a *addresses) committed(members []core.Member) {
	a.mu.Lock()
	defer a.mu.Unlock()
	first := a.table == nil
	if first {
		a.table = map[raft.ServerID]string{}
	}
	for _, m := range members {
		id := raft.ServerID(m.ServerID)
		if m.RaftAddress == "" || a.table[id] == m.RaftAddress {
			continue
		}
		a.table[id] = m.RaftAddress
		if !first {
			a.latest[id] = m.RaftAddress
		}
	}
}

// all returns every known address of the given servers, the configured peers and the saved members. It omits this
// node's own address.
func (a *addresses) all(ids []raft.ServerID) []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	found := map[string]bool{}
	for _, p := range a.peers {
		found[p.Address] = true
	}
	for _, address := range a.roster {
		found[address] = true
	}
	for _, id := range ids {
		found[a.latest[id]], found[a.table[id]], found[a.told[id]] = true, true, true
	}
	delete(found, "")
	delete(found, a.own)
	return slices.Sorted(maps.Keys(found))
}

// PeerAddress returns the Raft address of a server, or "" if it is unknown.
func (ms *members) PeerAddress(id raft.ServerID) string {
	if id == ms.env.ServerID {
		return ms.self.address
	}
	return ms.addresses.of(id)
}
