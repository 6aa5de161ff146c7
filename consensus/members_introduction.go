package consensus

import (
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
)

// Introduction is a message between nodes outside Raft: who the sender is, where it
// is reached, and its knowledge of the cluster.
type Introduction struct {
	ServerID string   `json:"server_id"`
	Address  string   `json:"address"`         // of the raft port, as others dial it
	Empty    bool     `json:"empty,omitempty"` // nothing in raft log or state
	Peers    []string `json:"peers,omitempty"` // NAME=HOST:PORT, sorted by name

	// Leader is a server id; empty: none is known. A node names itself once it has
	// applied all that was committed before it led.
	Leader  string             `json:"leader,omitempty"`
	Members []IntroducedMember `json:"members,omitempty"` // of the configuration
	Feature uint32             `json:"feature,omitempty"` // feature level of the cluster

	// About the node that asked.
	Removed  bool `json:"removed,omitempty"`  // it was taken out of the cluster for good
	Expected bool `json:"expected,omitempty"` // a node of its name is to replace another
}

// IntroducedMember is a member of the configuration and where it was last known.
type IntroducedMember struct {
	ServerID string `json:"server_id"`
	Address  string `json:"address,omitempty"`
}

// knows reports whether a server is among the members.
func (in Introduction) knows(id raft.ServerID) bool {
	return slices.ContainsFunc(in.Members, func(m IntroducedMember) bool { return m.ServerID == string(id) })
}

// Introduce answers a node that introduces itself.
func (ms *members) Introduce(caller Introduction) (Introduction, error) {
	in, err := ms.introduction()
	if err != nil || caller.ServerID == "" {
		return in, err
	}
	id := raft.ServerID(caller.ServerID)
	ms.addresses.heard(id, caller.Address)
	view := ms.core.View()
	defer view.Close()
	row, err := view.Member(caller.ServerID)
	if err != nil {
		return Introduction{}, err
	}
	old, err := view.Expected(nodeName(id))
	if err != nil {
		return Introduction{}, err
	}
	in.Removed, in.Expected = row.Removed, old != ""
	if !in.Removed {
		ms.detectEmptiedDisk(caller)
	}
	return in, nil
}

// detectEmptiedDisk ends this node if the caller's cluster knows another disk under
// this node's name and address. The first node of a cluster of one, with its disk
// emptied, makes a cluster of one again, since nothing tells it of the nodes that
// have joined since. They look for it here. A removed caller is ignored, such as a
// member of the cluster whose backup this one was restored from.
func (ms *members) detectEmptiedDisk(caller Introduction) {
	if caller.knows(ms.serverID) {
		return
	}
	for _, m := range caller.Members {
		if nodeName(raft.ServerID(m.ServerID)) == ms.self.name && m.Address == ms.self.address && ms.isSoleMember() {
			ms.failWith(ExitError, fmt.Errorf("%w: %s knows %s at this address, this is %s, with an emptied disk and a cluster of its own. "+
				"Empty the data directory again, run 'edri cluster replace %s', and start this node with --join and the API URL of another",
				ErrForeignDisk, caller.ServerID, m.ServerID, ms.serverID, ms.self.name))
		}
	}
}

// isSoleMember reports whether this node is a cluster of one.
func (ms *members) isSoleMember() bool {
	r := ms.raft.Load()
	return r != nil && len(r.GetConfiguration().Configuration().Servers) == 1 && ms.votes()
}

// introduction returns this node's own Introduction.
func (ms *members) introduction() (Introduction, error) {
	empty, err := ms.isEmpty()
	if err != nil {
		return Introduction{}, err
	}
	in := Introduction{ServerID: string(ms.serverID), Address: ms.self.address, Empty: empty, Peers: peerList(ms.self.peers),
		Feature: ms.core.Load().FeatureLevel()}
	r := ms.raft.Load()
	if r == nil {
		return in, nil
	}
	if _, leader := r.LeaderWithID(); leader != ms.serverID || ms.leads() {
		in.Leader = string(leader)
	}
	for _, s := range r.GetConfiguration().Configuration().Servers {
		in.Members = append(in.Members, IntroducedMember{string(s.ID), ms.PeerAddress(s.ID)})
	}
	return in, nil
}

func peerList(peers []Peer) []string {
	list := make([]string, len(peers))
	for i, p := range peers {
		list[i] = p.Name + "=" + p.Address
	}
	return list
}
