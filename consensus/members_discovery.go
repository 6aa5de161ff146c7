package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	introduceInterval = 200 * time.Millisecond // while no leader is known
	// How often a node looks whether it still knows a leader, and a leader whether a member does
	// not answer; and how long a node without a leader waits before it asks where else its peers
	// may be.
	seekInterval = time.Second
	introduceFor = time.Second // one introduction
)

// ErrRemoved says that this node was taken out of the cluster. Its id never
// comes back: the data directory is to be deleted, and may then join anew.
var ErrRemoved = errors.New("this node was removed from the cluster")

// discoverPeers introduces this node to the others while it knows no leader, and to
// silent members while it leads: after a change of addresses this is how nodes
// find each other again. It ends the node when one of them says that it was
// removed.
func (ms *members) discoverPeers() {
	defer ms.tasks.Done()
	var alone time.Time  // since when no leader is known; zero: one is
	sought := time.Now() // when seeds were asked, or silent members looked for
	for pause := time.Duration(0); ms.pause(pause); {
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
			if ms.raft.Load() != nil {
				pause = seekInterval
			}
			if len(ids) > 0 && time.Since(sought) > seekInterval {
				sought = time.Now()
				ms.introduceTo(ids, false)
			}
		}
	}
}

// unreached returns the servers that this node should be in touch with and is
// not.
func (ms *members) unreached() (ids []raft.ServerID, leaderless bool) {
	r := ms.raft.Load()
	if r == nil {
		return nil, false // the search for the cluster is under way
	}
	_, leader := r.LeaderWithID()
	leading := r.State() == raft.Leader
	for _, s := range r.GetConfiguration().Configuration().Servers {
		if s.ID == ms.serverID || leading && time.Since(ms.peers.LastAck(s.ID)) < seekInterval {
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

// introduceTo exchanges introductions with whoever is at the addresses where these
// servers may be.
func (ms *members) introduceTo(ids []raft.ServerID, seek bool) {
	targets := ms.addresses.all(ids)
	if seek && ms.self.seeds != nil {
		targets = append(targets, ms.self.seeds(ms.lifetime)...)
	}
	var calls sync.WaitGroup
	for _, address := range targets {
		calls.Go(func() {
			in, err := ms.introduceAt(address)
			if err == nil && in.Removed {
				ms.failWith(ExitRemoved, fmt.Errorf("%w: %s reports the removal of %s; to join as a new node, empty the data directory and start it with --join",
					ErrRemoved, in.ServerID, ms.serverID))
			}
		})
	}
	calls.Wait()
}

// introduceAt exchanges introductions with the node at an address.
func (ms *members) introduceAt(address string) (Introduction, error) {
	own, err := ms.introduction()
	if err != nil {
		return Introduction{}, err
	}
	ctx, cancel := context.WithTimeout(ms.lifetime, introduceFor)
	defer cancel()
	in, err := ms.peers.Introduce(ctx, address, own)
	if err != nil {
		return Introduction{}, err
	}
	if in.ServerID != string(ms.serverID) {
		ms.addresses.heard(raft.ServerID(in.ServerID), address)
		ms.addresses.toldOf(in.Members)
	}
	return in, nil
}
