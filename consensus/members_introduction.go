package consensus

import (
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
)

// Introduction is the message by which nodes find each other, outside Raft. It has the sender's id and address, and
// says what the sender knows about the cluster.
type Introduction struct {
	ServerID string   `json:"server_id"`
	Address  string   `json:"address"`           // the sender's advertised Raft address
	Process  string   `json:"process,omitempty"` // random, and new at each start of the sender
	Empty    bool     `json:"empty,omitempty"`   // the sender has no Raft log entries and no state
	Peers    []string `json:"peers,omitempty"`   // NAME=HOST:PORT, sorted by name

	// Leader is the leader's server id, or empty if it is unknown. A new leader names itself only after it has applied
	// all entries of earlier terms.
	Leader  string             `json:"leader,omitempty"`
	Members []IntroducedMember `json:"members,omitempty"` // the servers in Raft's configuration
	Feature uint32             `json:"feature,omitempty"` // feature level of the cluster

	// In a reply, these fields describe the node that asked.
	Removed  bool `json:"removed,omitempty"`  // the node was permanently removed
	Expected bool `json:"expected,omitempty"` // the node is expected as a replacement for a member
	// Holder is the address of another process with the node's server id. The cluster keeps that process.
	Holder string `json:"holder,omitempty"`
}

// IntroducedMember is a member of the Raft configuration, with its last known address.
type IntroducedMember struct {
	ServerID string `json:"server_id"`
	Address  string `json:"address,omitempty"`
}

// knows reports whether the sender lists the given server as a member of its cluster.
func (in Introduction) knows(id raft.ServerID) bool {
	return slices.ContainsFunc(in.Members, func(m IntroducedMember) bool { return m.ServerID == string(id) })
}

// Introduce records the address of a calling node, and returns this node's own Introduction. The reply also says
// whether the caller was removed from the cluster, is expected as a replacement, or is a clone.
func (ms *members) Introduce(caller Introduction) (Introduction, error) {
	in, err := ms.introduction()
	if err != nil || caller.ServerID == "" {
		return in, err
	}
	id := raft.ServerID(caller.ServerID)
	holder, err := ms.holderOf(caller)
	switch {
	case err != nil:
		return Introduction{}, err
	case holder == "":
		ms.addresses.heard(id, caller.Address)
	case ms.env.InTouch() == nil: // otherwise this node may not know the latest committed address
		in.Holder = holder
	}
	view := ms.env.Core.View()
	defer view.Close()
	row, err := view.Member(caller.ServerID)
	if err != nil {
		return Introduction{}, err
	}
	old, err := view.Expected(datadir.NodeName(id))
	if err != nil {
		return Introduction{}, err
	}
	in.Removed, in.Expected = row.Removed, old != ""
	if !in.Removed {
		ms.detectEmptiedDisk(caller)
	}
	return in, nil
}

// introduction builds the message that tells other nodes this node's id, address and view of the cluster.
func (ms *members) introduction() (Introduction, error) {
	empty, err := ms.isEmpty()
	if err != nil {
		return Introduction{}, err
	}
	in := Introduction{ServerID: string(ms.env.ServerID), Address: ms.self.address, Process: ms.self.process, Empty: empty,
		Peers: peerList(ms.self.peers), Feature: ms.env.Core.Load().FeatureLevel()}
	r := ms.env.Raft.Load()
	if r == nil {
		return in, nil
	}
	if _, leader := r.LeaderWithID(); leader != ms.env.ServerID || ms.env.Leads() {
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
