package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// Abandon ends a node as a crash of its process would: leadership is not handed
// over, and nothing more is flushed.
func (n *Node) Abandon() error {
	var err error
	n.closed.Do(func() {
		n.halt()
		err = n.release()
	})
	return err
}

// VerifyLeaderRead is a read that trusts raft.VerifyLeader alone, for the control
// that shows that the checker catches it.
func (n *Node) VerifyLeaderRead(ctx context.Context) error {
	r := n.env.Raft.Load()
	index := r.CommitIndex()
	if err := r.VerifyLeader().Error(); err != nil {
		return err
	}
	return n.env.Progress.Wait(ctx, index)
}

// IsLeader reports whether a node leads and may propose.
func (n *Node) IsLeader() bool { return n.env.Leads() }

// Compact takes a snapshot and truncates the raft log to a few entries.
func (n *Node) Compact() error {
	r := n.env.Raft.Load()
	if r == nil {
		return errNotStarted
	}
	if err := n.env.Reload(func(c *raft.ReloadableConfig) { c.TrailingLogs = 16 }); err != nil {
		return err
	}
	return r.Snapshot().Error()
}

var errNotStarted = errors.New("raft does not run")

// CloseProposer puts a leader back to where it is between the application of its
// own command and the moment from which it proposes for others.
func (n *Node) CloseProposer() { n.proposer.SetTerm(0) }

// ForwardedRefusals asks the node as another one that forwards commits to it, and
// returns its refusals.
func (n *Node) ForwardedRefusals(from raft.ServerID, commits ...[]byte) ([]*event.Error, error) {
	payload := binary.AppendUvarint(nil, n.env.Raft.Load().CurrentTerm())
	for _, c := range commits {
		payload = core.AppendCommit(payload, c)
	}
	replies := make(chan []byte, 1)
	n.Serve(from, peercall.KindCommits, payload, func(b []byte) { replies <- b })
	refusals, err := proposer.ParseRefusals(<-replies, len(commits))
	var errs []*event.Error
	for _, r := range refusals {
		errs = append(errs, r.Err)
	}
	return errs, err
}

// TransferTo hands leadership to a node.
func (n *Node) TransferTo(peer *Node) error {
	return n.env.Raft.Load().LeadershipTransferToServer(peer.env.ServerID, raft.ServerAddress(peer.env.ServerID)).Error()
}

// HangTransfer makes Raft take a transfer of leadership for one that never ends.
func (n *Node) HangTransfer() {
	state := reflect.ValueOf(n.env.Raft.Load()).Elem().FieldByName("leaderState")
	atomic.StoreInt32((*int32)(state.FieldByName("leadershipTransferInProgress").Addr().UnsafePointer()), 1)
}

// ProposeIn proposes a commit in a term, whichever this node leads in, and returns the refusal.
func (n *Node) ProposeIn(term uint64, commit []byte) *event.Error {
	entry := core.EncodeEntry(n.stamp(), [][]byte{commit})
	return proposer.RefusalOf(shared.Await(n.env.Raft.Load().ApplyLog(proposer.InTerm(entry, term), proposer.EnqueueTimeout), n.env.RaftStopped))
}

// LogRange returns the first and the last index of the raft log.
func (n *Node) LogRange() (first, last uint64) {
	first, _ = n.files.Log.FirstIndex()
	last, _ = n.files.Log.LastIndex()
	return first, last
}

// LastEntry returns index and term of the last entry in the raft log.
func (n *Node) LastEntry() (index, term uint64) {
	var last raft.Log
	if _, index = n.LogRange(); index > 0 && n.files.Log.GetLog(index, &last) != nil {
		return index, 0
	}
	return index, last.Term
}

// Explain describes this node's Raft and the range of its log, for a test that waited in
// vain.
func (n *Node) Explain() string {
	first, last := n.LogRange()
	text := fmt.Sprintf("log %d to %d, base %+v, held %v", first, last, n.files.Entries.Base.Load(), n.files.LogHeld())
	if r := n.env.Raft.Load(); r != nil {
		stats := r.Stats()
		for _, key := range slices.Sorted(maps.Keys(stats)) {
			text += fmt.Sprintf(", %s %s", key, stats[key])
		}
	}
	return text
}

// PackedSegments returns the packed segments of the journal.
func (n *Node) PackedSegments() []log.SegmentInfo { return n.env.Core.Load().Journal().Packed() }

// Segments returns all segments of the journal.
func (n *Node) Segments() []log.SegmentInfo { return n.env.Core.Load().Journal().Segments() }

// ScrubNow reads everything once.
func (n *Node) ScrubNow() error { return n.scrubRound(n.env.Lifetime) }

// ElectionTimeout is Raft's present one.
func (n *Node) ElectionTimeout() time.Duration {
	return n.env.Raft.Load().ReloadableConfig().ElectionTimeout
}

// Term is Raft's current term.
func (n *Node) Term() uint64 { return n.env.Raft.Load().CurrentTerm() }

// SetSetting commits a replicated setting.
func (n *Node) SetSetting(ctx context.Context, name string, value uint64) error {
	return n.execute(ctx, func(waiter uint64) []byte { return core.SettingCommit(name, value, waiter) })
}

// SetArchiveMustFinish sets ArchiveConfig.MustFinish for a node that is about to be closed.
func (n *Node) SetArchiveMustFinish() { n.archiveConfig.MustFinish = true }
