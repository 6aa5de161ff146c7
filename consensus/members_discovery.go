package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
)

const (
	introduceInterval = 200 * time.Millisecond // how often a node without a leader contacts the other nodes
	// seekInterval is how often a node checks that it still knows a leader, and how often a leader checks for silent
	// members. A node without a leader also waits this long before it asks Config.Seeds for more addresses.
	seekInterval = time.Second
	introduceFor = time.Second // timeout of one exchange of Introduction messages
)

// ErrRemoved means that this node was removed from the cluster. Its id can never be used again. The node can join as a
// new member after its data directory is deleted.
var ErrRemoved = errors.New("this node was removed from the cluster")

// discoverPeers lets nodes find each other again after their addresses change. A node without a leader sends its id and
// address to all other nodes. A leader sends them to the nodes that do not answer. The node stops if an answer says
// that it was removed.
func (ms *members) discoverPeers() {
	defer ms.env.Tasks.Done()
	var alone time.Time  // since when no leader has been known; zero if a leader is known
	sought := time.Now() // when Config.Seeds or the nodes that do not answer were last asked
	for pause := time.Duration(0); ms.env.Pause(pause); {
		pause = introduceInterval
		if ids, leaderless := ms.unreached(); leaderless {
			if alone.IsZero() {
				alone = time.Now()
			}
			seek := time.Since(alone) > seekInterval && time.Since(sought) > seekInterval
			if seek {
				sought = time.Now()
			}
			ms.introduceTo(ids, seek)
		} else {
			alone = time.Time{}
			// A replacement with wrong settings must hear of this cluster before it elects itself; see detectEmptiedDisk.
			urgent := slices.ContainsFunc(ids, ms.awaitsReplacement)
			if ms.env.Raft.Load() != nil && !urgent {
				pause = seekInterval
			}
			if urgent || len(ids) > 0 && time.Since(sought) > seekInterval {
				sought = time.Now()
				ms.introduceTo(ids, false)
			}
		}
	}
}

// awaitsReplacement reports whether the cluster expects a new node with the name of the given member.
func (ms *members) awaitsReplacement(id raft.ServerID) bool {
	view := ms.env.Core.View()
	defer view.Close()
	old, err := view.Expected(datadir.NodeName(id))
	return err == nil && old != ""
}

// unreached returns the servers that this node must look for: all others if it knows no leader, or the silent members
// if it leads.
func (ms *members) unreached() (ids []raft.ServerID, leaderless bool) {
	r := ms.env.Raft.Load()
	if r == nil {
		return nil, false // Raft has not started, because the node is still looking for its cluster
	}
	_, leader := r.LeaderWithID()
	leading := r.State() == raft.Leader
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.ID == ms.env.ServerID || leading && time.Since(ms.peers.LastAck(s.ID)) < seekInterval {
			continue
		}
		ids = append(ids, s.ID)
	}
	if leader == "" {
		return ids, true
	}
	if !leading {
		return nil, false
	}
	return ids, false
}

// introduceTo sends this node's id and address to every possible address of the given servers. On request (seek), it
// also tries the addresses from Config.Seeds. It stops this node if a reply says that it was removed.
func (ms *members) introduceTo(ids []raft.ServerID, seek bool) {
	targets := ms.addresses.all(ids)
	if seek && ms.self.seeds != nil {
		targets = append(targets, ms.self.seeds(ms.env.Lifetime)...)
	}
	var calls sync.WaitGroup
	for _, address := range targets {
		calls.Go(func() {
			in, err := ms.introduceAt(address)
			if err == nil && in.Removed {
				ms.env.FailWith(ExitRemoved, fmt.Errorf("%w: %s reports the removal of %s; to join as a new node, empty the data directory and start it with --join",
					ErrRemoved, in.ServerID, ms.env.ServerID))
			}
		})
	}
	calls.Wait()
}

// introduceAt sends this node's Introduction (its id, address and view of the cluster) to the node at an address. It
// returns that node's Introduction, and remembers the addresses in it. It stops this node if the answer says that it is a
// clone.
func (ms *members) introduceAt(address string) (Introduction, error) {
	own, err := ms.introduction()
	if err != nil {
		return Introduction{}, err
	}
	ctx, cancel := context.WithTimeout(ms.env.Lifetime, introduceFor)
	defer cancel()
	in, err := ms.peers.Introduce(ctx, address, own)
	if err != nil {
		return Introduction{}, err
	}
	if in.Holder != "" {
		err := ms.cloneError(in.Holder)
		ms.env.FailWith(ExitClone, err)
		return Introduction{}, err
	}
	if in.ServerID != string(ms.env.ServerID) {
		ms.addresses.heard(raft.ServerID(in.ServerID), address)
		ms.addresses.toldOf(in.Members)
	}
	return in, nil
}
