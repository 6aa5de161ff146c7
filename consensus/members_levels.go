package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/core"
)

// A leader raises the feature level to the floor in its first entry, and that entry stops every member whose binary
// does not support the floor. So a node does not start Raft beside such a member. Only the level of the member's binary
// counts, which its health report has. Its Introduction has the level of its data, which is low in any old directory.

// ErrOldMember means that a running member's binary does not support feature.Floor.
var ErrOldMember = errors.New("a member is too old for a rolling upgrade")

// checkLevels returns an error if this node cannot work with the member that sent the Introduction, because the binary
// of one of them is too old.
func (ms *members) checkLevels(in Introduction) error {
	if in.Feature > ms.self.level {
		return core.TooOld(in.Feature, ms.self.level)
	}
	return ms.refuseOldMember(in)
}

// refuseOldMember returns ErrOldMember if the sender of the Introduction reports a binary below the floor. If either
// node's data has reached the floor, an old binary stops by itself.
func (ms *members) refuseOldMember(in Introduction) error {
	if len(in.Members) == 0 || in.Feature >= ms.env.Floor || ms.env.BelowFloor() == nil {
		return nil // a node without members has not started Raft, and sends no health reports
	}
	ctx, cancel := context.WithTimeout(ms.env.Lifetime, introduceFor)
	defer cancel()
	id := raft.ServerID(in.ServerID)
	level, unanswered := health.AskBinaryLevel(ctx, ms.peers, id)
	if unanswered != nil || level >= ms.env.Floor {
		return nil
	}
	return fmt.Errorf("%w: %s at %s supports only feature level %d; stop all nodes before you upgrade them, or upgrade all nodes to edri 0.7.0 first",
		ErrOldMember, datadir.NodeName(id), ms.PeerAddress(id), level)
}

// refuseOldMembers is refuseOldMember for all members that answer. A node that has data calls it before it starts Raft.
func (ms *members) refuseOldMembers() error {
	if ms.env.BelowFloor() == nil {
		return nil
	}
	addresses := ms.seeds()
	answers := make([]Introduction, len(addresses))
	var calls sync.WaitGroup
	for i, address := range addresses {
		calls.Go(func() { answers[i], _ = ms.introduceAt(address) }) // a member that is down stops when it returns
	}
	calls.Wait()
	// The node at an outdated address may belong to another cluster.
	answers = slices.DeleteFunc(answers, func(in Introduction) bool { return !in.knows(ms.env.ServerID) })
	if slices.ContainsFunc(answers, func(in Introduction) bool { return in.Feature >= ms.env.Floor }) {
		return nil // only this node lags
	}
	refusals := make([]error, len(answers))
	for i, in := range answers {
		calls.Go(func() { refusals[i] = ms.refuseOldMember(in) })
	}
	calls.Wait()
	return cmp.Or(refusals...)
}
