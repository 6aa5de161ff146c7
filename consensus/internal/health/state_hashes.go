package health

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// ErrDiverged means that this node's state differs from the majority's state. The node must not serve its data.
var ErrDiverged = errors.New("the state differs from that of a majority")

const agreementAlarm = "state hash"

// vote compares the hashes of the nodes' states at one Raft index. It records which nodes reported which hash.
type vote struct {
	index   uint64
	members map[uint64][]raft.ServerID // the members that reported each hash, in the configuration's order
	voters  map[uint64]int             // the number of voters that reported each hash
	all     int                        // number of voters
}

// checkHashes compares the members' state hashes, and raises an alarm if they differ. If a majority of the voters
// agrees on a hash that this node does not have, this node stops.
//
// If no hash has a majority, for example if the only two nodes disagree, the correct state is unknown. No node stops
// then.
func (h *Health) checkHashes(servers []raft.Server, reports map[raft.ServerID]Report) {
	for _, own := range h.Core.Load().Checkpoints() { // oldest first, so that the newest checkpoint decides
		v := h.countVotes(own, servers, reports)
		if v.against(own.Hash) {
			h.stopDiverged(own, v, servers)
			return
		}
		h.lastCheck.disagreement.update(own, v)
	}
	latest := h.lastCheck.disagreement.latest(servers)
	if err := h.lastCheck.disagreement.save(h.Data); err != nil {
		h.Fail(err)
		return
	}
	h.Diverged.Store(latest != nil)
	if latest == nil {
		h.Alarms.Clear(agreementAlarm)
		return
	}
	h.Alarms.Raise(agreementAlarm, latest.String())
}

// tellPatience is how long a node whose state differs from the majority's state tries to tell the other nodes, before
// it stops.
const tellPatience = 500 * time.Millisecond

// stopDiverged stops this node because its state differs from the majority's state. It first sends its hash to the
// other members. They ask only once a second, so they might otherwise never learn of the difference. A member that
// misses the message gets it when this node starts again.
func (h *Health) stopDiverged(own core.Checkpoint, v vote, servers []raft.Server) {
	h.Diverged.Store(true)
	h.Alarms.Raise(agreementAlarm, v.String())
	told := h.pulse()
	told.checkpoint = own
	payload := told.append(nil)
	heard := make(chan struct{}, len(servers))
	patience := time.NewTimer(tellPatience)
	defer patience.Stop()
	waits := 0
	for _, s := range servers {
		if s.ID != h.ServerID {
			waits++
			h.peers.Go(s.ID, peercall.KindPulse, payload, func([]byte, error) { heard <- struct{}{} })
		}
	}
	for waits > 0 {
		select {
		case <-heard:
			waits--
		case <-patience.C:
			waits = 0
		case <-h.Closing:
			waits = 0
		}
	}
	h.Fail(fmt.Errorf("%w: %w: %s; this is %s", ErrDiverged, store.ErrCorrupt, v, h.ServerID))
}

// countVotes groups the nodes by the hash of their state at the Raft index own.Index. It leaves out nodes that have
// reported no hash for that index.
func (h *Health) countVotes(own core.Checkpoint, servers []raft.Server, reports map[raft.ServerID]Report) vote {
	v := vote{index: own.Index, members: map[uint64][]raft.ServerID{}, voters: map[uint64]int{}}
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			v.all++
		}
		known := []core.Checkpoint{own}
		if s.ID != h.ServerID {
			known = reports[s.ID].checkpoints
		}
		for _, c := range known {
			if c.Index != own.Index {
				continue
			}
			v.members[c.Hash] = append(v.members[c.Hash], s.ID)
			if s.Suffrage == raft.Voter {
				v.voters[c.Hash]++
			}
			break
		}
	}
	return v
}

// against reports whether a majority of the voters agree on a state hash that differs from the given hash.
func (v vote) against(own uint64) bool {
	for hash, count := range v.voters {
		if hash != own && count > v.all/2 {
			return true
		}
	}
	return false
}

// count returns how many nodes have reported a state hash.
func (v vote) count() int {
	count := 0
	for _, members := range v.members {
		count += len(members)
	}
	return count
}

// String lists the cluster members that have each hash.
func (v vote) String() string {
	var parts []string
	for hash, members := range v.members {
		has := "has"
		if len(members) > 1 {
			has = "have"
		}
		parts = append(parts, fmt.Sprintf("%s %s %016x", joinIDs(members), has, hash))
	}
	slices.Sort(parts)
	return fmt.Sprintf("the states differ at entry %d: %s", v.index, strings.Join(parts, ", "))
}

func joinIDs(ids []raft.ServerID) string {
	var names []string
	for _, id := range ids {
		names = append(names, string(id))
	}
	return strings.Join(names, " and ")
}
