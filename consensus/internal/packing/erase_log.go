package packing

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	// eraseLogAfter is how long an erasure keeps the Raft log for a member that is away or behind. A member that returns
	// sooner can still catch up from the other nodes' logs.
	eraseLogAfter = 30 * time.Minute
	// During an erasure, a node adds up to padEntries entries of padBytes to the Raft log each second. Without this
	// padding, an idle cluster would never fill and delete the file with the old entries.
	padEntries = 64
	padBytes   = 128 << 10
	// Padding stops if more than maxUnarchivedPadding bytes of the log await upload. A working archive never lags that
	// far.
	maxUnarchivedPadding = 16 << 20
)

// logErasure is an erasure whose earlier entries are still in this node's Raft log. It is finished before a later one
// is begun, so that frequent erasures cannot postpone it.
type logErasure struct {
	core.Erasure
	stamp int64 // when it was committed; 0 if retention has deleted its event
}

// eraseLog takes one step towards a Raft log without the entries from before an erasure. It returns the position of the
// latest erasure.
func (p *Packing) eraseLog(ctx context.Context, state *core.State) (event.Position, error) {
	latest, members, err := latestErasure(state)
	r := p.Raft.Load()
	if err != nil || r == nil || latest.Position <= p.files.LogErased() {
		return latest.Position, err
	}
	if p.pending.Position <= p.files.LogErased() {
		p.pending = latest
	}
	if p.files.Log.Oldest() <= p.pending.Index && !p.files.LogHeld() {
		p.dropLogFiles(ctx, r, members)
	}
	for _, e := range []logErasure{p.pending, latest} {
		if p.files.Log.Oldest() > e.Index {
			p.files.SetLogErased(e.Position)
		}
	}
	return latest.Position, nil
}

func latestErasure(state *core.State) (e logErasure, members []raft.ServerID, err error) {
	v := state.View()
	defer v.Close()
	if e.Erasure, err = v.Erasure(); err != nil || e.Position == 0 {
		return e, nil, err
	}
	if record, err := v.Journal().Get(e.Position); err == nil {
		e.stamp = record.Stamp
	}
	if members, err = shared.ServersIn(v); err != nil {
		return e, nil, err
	}
	// A removed member never answers, and needs no log. After a restore, all members of the old cluster are removed.
	known, err := v.Members()
	for _, m := range known {
		if m.Removed {
			members = slices.DeleteFunc(members, func(id raft.ServerID) bool { return string(id) == m.ServerID })
		}
	}
	return e, members, err
}

// dropLogFiles deletes the log files with entries from before the pending erasure, or prepares their deletion. Only
// full files can be deleted, and the log must keep a few entries.
func (p *Packing) dropLogFiles(ctx context.Context, r *raft.Raft, members []raft.ServerID) {
	keep := p.files.Log.FileAfter(p.pending.Index)
	overdue := p.Clocks.Now()-p.pending.stamp >= int64(eraseLogAfter)
	if !overdue && !p.AllFollow(members, max(keep, p.pending.Index)) {
		return
	}
	archived := p.files.Entries.Deletable()
	if archived < p.pending.Index {
		return // the log cannot be truncated before its upload, so padding would only grow it
	}
	switch trailing := r.LastIndex() + 1 - keep; {
	case keep == 0:
		if p.files.Log.BytesSince(archived) <= maxUnarchivedPadding {
			p.pad(ctx, padEntries, p.padSize())
		}
	case trailing < files.MinTrailingLogs:
		p.pad(ctx, int(files.MinTrailingLogs-trailing), 1)
	case archived >= keep-1:
		err := p.files.Truncate(r, trailing)
		if errors.Is(err, raft.ErrNothingNewToSnapshot) {
			p.pad(ctx, 1, 1)
		} else if err != nil {
			p.Logger.Warn("raft log was not truncated", "error", err)
		}
	}
}

func (p *Packing) padSize() int {
	if file := p.files.Config.LogSegmentBytes; file > 0 {
		return min(padBytes, file/padEntries)
	}
	return padBytes
}

// pad adds entries to the Raft log, for at most packInterval. It waits for each, so that they do not share an entry and
// do not crowd out other commits.
func (p *Packing) pad(ctx context.Context, entries, size int) {
	ctx, cancel := context.WithTimeout(ctx, packInterval)
	defer cancel()
	for range entries {
		err := p.writes.Execute(ctx, func(waiter uint64) []byte { return core.PadCommit(size, waiter) })
		if err != nil {
			p.Logger.Debug("raft log was not padded", "error", err)
			return
		}
	}
}
