package consensus

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// ErrDiverged says that this node's state is not that of a majority. Nothing that
// it holds may be served.
var ErrDiverged = errors.New("the state differs from that of a majority")

const agreementAlarm = "state hash"

// vote is who has which state at one checkpoint.
type vote struct {
	index   uint64
	members map[uint64][]raft.ServerID // in the configuration's order, by hash
	voters  map[uint64]int             // number of voters that told theirs, by hash
	all     int                        // number of voters
}

// checkHashes compares the state's hashes. If they differ, a person must look. If a
// majority of the voters agrees on another hash than this node's, this node stops:
// the majority's state is the right one. With no majority, as one to one, nobody can
// tell who is right, and nobody stops.
func (h *health) checkHashes(servers []raft.Server, reports map[raft.ServerID]report) {
	for _, own := range h.core.Load().Checkpoints() { // oldest first: the newest decides
		v := h.countVotes(own, servers, reports)
		if v.against(own.Hash) {
			h.stopDiverged(own, v, servers)
			return
		}
		h.lastCheck.disagreement.update(own, v)
	}
	latest := h.lastCheck.disagreement.latest(servers)
	if err := h.lastCheck.disagreement.save(h.gens); err != nil {
		h.fail(err)
		return
	}
	h.diverged.Store(latest != nil)
	if latest == nil {
		h.alarms.clear(agreementAlarm)
		return
	}
	h.alarms.raise(agreementAlarm, latest.String())
}

// tellPatience is how long a node with a wrong state waits for the others to hear of it,
// before it stops.
const tellPatience = 500 * time.Millisecond

// stopDiverged stops this node, whose state a majority contradicts. It tells the others
// first: each asks only once a second, so this node could be gone before any of them
// knows that its state differs. A node that does not hear it in time is told when this
// one is started again.
func (h *health) stopDiverged(own core.Checkpoint, v vote, servers []raft.Server) {
	h.diverged.Store(true)
	h.alarms.raise(agreementAlarm, v.String())
	told := h.pulse()
	told.checkpoint = own
	payload := told.append(nil)
	heard := make(chan struct{}, len(servers))
	patience := time.NewTimer(tellPatience)
	defer patience.Stop()
	waits := 0
	for _, s := range servers {
		if s.ID != h.serverID {
			waits++
			h.peers.Go(s.ID, kindPulse, payload, func([]byte, error) { heard <- struct{}{} })
		}
	}
	for waits > 0 {
		select {
		case <-heard:
			waits--
		case <-patience.C:
			waits = 0
		case <-h.closing:
			waits = 0
		}
	}
	h.fail(fmt.Errorf("%w: %w: %s; this is %s", ErrDiverged, store.ErrCorrupt, v, h.serverID))
}

// countVotes collects the hashes at one checkpoint, as far as they are known.
func (h *health) countVotes(own core.Checkpoint, servers []raft.Server, reports map[raft.ServerID]report) vote {
	v := vote{index: own.Index, members: map[uint64][]raft.ServerID{}, voters: map[uint64]int{}}
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			v.all++
		}
		known := []core.Checkpoint{own}
		if s.ID != h.serverID {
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

// against reports whether a majority of the voters has another hash.
func (v vote) against(own uint64) bool {
	for hash, count := range v.voters {
		if hash != own && count > v.all/2 {
			return true
		}
	}
	return false
}

// count is how many members told their hash.
func (v vote) count() int {
	count := 0
	for _, members := range v.members {
		count += len(members)
	}
	return count
}

// String tells who has which state.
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
