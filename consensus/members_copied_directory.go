package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// A copy of a data directory has the server id of its original. Two processes with one id would take turns as that
// member, and each would lack the other's votes and entries. The process that answers at the member's committed address
// stays, and the other one stops. There are three checks:
//
//	refuseClone    a node asks at its committed address before it starts Raft
//	holderOf       a node asks at a caller's committed address before it accepts a new address of that caller
//	yieldAddress   a node asks at its committed address before it commits a new address
//
// Only an answer is proof. A node that has moved finds nobody at its old address, another node, or itself.
//
// A running process is told to stop only by a node that is in touch with a leader. Otherwise two members with different
// states could stop both processes. The stopped process deletes nothing, and exits with code 15, which systemd does not
// restart.
//
// A copy that starts while its original is down or cut off looks like a move, and the original stops when it returns.
// If that copy is older, the member has forgotten entries. A copy of a cluster of one runs as a second cluster.
//
// The id is not bound to a machine, and no person confirms a new address, because containers and volumes move by
// themselves. The newest process does not win, because it has the older data.

// probeFor is how long a node waits for an answer at a committed address. It is below introduceFor, since a caller may
// be waiting meanwhile.
const probeFor = introduceFor / 2

// ErrClone means that another process runs with this node's server id, and that the cluster keeps the other process.
var ErrClone = errors.New("another process runs as this node")

func (ms *members) cloneError(address string) error {
	return fmt.Errorf("%w: %s also answers at %s, so one data directory is a copy of the other. Nothing was deleted. "+
		"To move the node, stop the other process first. To add a node, use another node-id, an empty data directory and --join",
		ErrClone, ms.env.ServerID, address)
}

// hasTwinAt reports whether a process answers at an address with the server id of the given process, and is not that
// process. The question names no address of this node, so the other side records nothing and asks nobody.
func (ms *members) hasTwinAt(address string, process Introduction) bool {
	if address == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ms.env.Lifetime, probeFor)
	defer cancel()
	in, err := ms.peers.Introduce(ctx, address, Introduction{ServerID: string(ms.env.ServerID)})
	return err == nil && in.ServerID == process.ServerID && in.Process != process.Process
}

// ownTwinAt is hasTwinAt for this process.
func (ms *members) ownTwinAt(address string) bool {
	return ms.hasTwinAt(address, Introduction{ServerID: string(ms.env.ServerID), Process: ms.self.process})
}

// refuseClone returns ErrClone if another process answers as this node at its committed address. That may be the
// address in this node's own settings, if they were copied too. A copy of a cluster of one disturbs nobody, and may run.
func (ms *members) refuseClone() error {
	if !ms.hasPeers() {
		return nil
	}
	committed, err := ms.committedAddress(ms.env.ServerID)
	if err == nil && ms.ownTwinAt(committed) {
		err = ms.cloneError(committed)
	}
	return err
}

// holderOf returns the address at which another process holds the caller's place in the cluster, or "".
func (ms *members) holderOf(caller Introduction) (string, error) {
	id := raft.ServerID(caller.ServerID)
	known := ms.addresses.of(id)
	if ms.env.Raft.Load() == nil || caller.Address == "" || caller.Address == known {
		return "", nil
	}
	committed, err := ms.committedAddress(id)
	if address := cmp.Or(committed, known); err == nil && address != caller.Address && ms.hasTwinAt(address, caller) {
		return address, nil
	}
	return "", err
}

// yieldAddress reports whether another process answers as this node at the given committed address. It then stops this
// node, unless the node's state may be too old to tell which address is committed.
func (ms *members) yieldAddress(committed string) bool {
	if committed == ms.self.address || ms.isSoleMember() || !ms.ownTwinAt(committed) {
		return false
	}
	if ms.env.InTouch() == nil {
		ms.env.FailWith(ExitClone, ms.cloneError(committed))
	}
	return true
}

// committedAddress returns a server's Raft address in this node's state, or "".
func (ms *members) committedAddress(id raft.ServerID) (string, error) {
	v := ms.env.Core.View()
	defer v.Close()
	row, err := v.Member(string(id))
	return row.RaftAddress, err
}
