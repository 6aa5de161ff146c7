package files

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/proposer"
)

// BaseLog wraps the Raft log to work around two problems that occur after a snapshot was installed.
//
// After an install the log is empty, and the leader's next entries follow the snapshot's last entry. If those entries
// conflict with a newer leader's log, that leader refers to the entry before them, which only the snapshot has. raft
// 1.7.3 looks for that entry only in the log, and rejects the request forever. (Its handler uses the snapshot's term
// only while no entry follows the snapshot.) So BaseLog returns a placeholder for the snapshot's last entry. Raft needs
// only its term.
//
// Entries that the log held beyond the snapshot were never committed: a leader sends a snapshot only if the log
// conflicts with its own before the snapshot's end. The install removes them with the rest of the log, but Raft still
// remembers their last index as the end of the log:
//
//	log, removed    first ─────────────── gone
//	snapshot        ───────────▲ base
//	leader sends                │ entries ─▶
//
// Up to that index, Raft compares each received entry with the stored entry, and rejects the request if none is stored.
// So BaseLog returns placeholders for the removed entries too, with a term that no real entry has. Raft sees a
// conflict, deletes the already empty range, and appends.
//
// This wrapper avoids a patched raft. A placeholder has a type that Raft does not apply, so a mistake here stops a node
// and cannot make it diverge. Truncation keeps at least 64 entries below the state, which is more than can be
// uncommitted.
//
// A crash during the install can leave both the snapshot and the old log. At the next start, the node compares the log
// with the snapshot's last entry, and empties the log if they differ.
type BaseLog struct {
	raft.LogStore
	Base atomic.Pointer[datadir.Origin] // last entry of the installed snapshot; nil if there is none
	// Installing a snapshot removes the Raft log. If that log reached beyond the snapshot, this field holds the log's
	// last index until new entries are stored. Otherwise the field is 0.
	gone atomic.Uint64

	// Released returns the last index that a truncation may delete, so that entries stay until they are in the archive.
	// The field is nil without an archive. Raft's TrailingLogs setting cannot protect these entries: it counts from the
	// end of the log, which moves during the truncation.
	Released func() uint64
	// postponed remembers a log truncation that had to wait for the archive. It is the index up to which Raft wanted to
	// delete entries, or 0 if no truncation is waiting.
	postponed atomic.Uint64
}

var (
	_ raft.LogStore          = (*BaseLog)(nil)
	_ raft.MonotonicLogStore = (*BaseLog)(nil)
)

// placeholderEntry is the type of the dummy entries that BaseLog returns for entries that a snapshot has replaced. Raft
// cannot apply this type. So if a placeholder were ever replicated as a real entry, the receiver would stop instead of
// diverging.
const placeholderEntry raft.LogType = 0xff

var errLogGap = errors.New("the entry does not follow the installed snapshot")

// IsMonotonic implements raft.MonotonicLogStore. The embedded interface does not pass this method on.
func (l *BaseLog) IsMonotonic() bool {
	inner, ok := l.LogStore.(raft.MonotonicLogStore)
	return ok && inner.IsMonotonic()
}

// GetLog implements raft.LogStore.
func (l *BaseLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.LogStore.GetLog(index, entry)
	base := l.Base.Load()
	if base == nil || !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	switch {
	case index == base.Index:
		*entry = raft.Log{Index: index, Term: base.Term, Type: placeholderEntry}
		return nil
	case index > base.Index && index <= l.gone.Load():
		*entry = raft.Log{Index: index, Type: placeholderEntry}
		return nil
	}
	return err
}

// DeleteRange implements raft.LogStore.
func (l *BaseLog) DeleteRange(first, last uint64) error {
	begin, err := l.FirstIndex()
	end, endErr := l.LastIndex()
	if err = errors.Join(err, endErr); err != nil {
		return err
	}
	if first <= begin && last < end { // a truncation, not the removal of entries that are in conflict
		last = l.limitTruncation(last)
		if last < first {
			return nil
		}
	}
	if err := l.LogStore.DeleteRange(first, last); err != nil {
		return err
	}
	left, err := l.LastIndex()
	if base := l.Base.Load(); err == nil && left == 0 && base != nil && begin <= base.Index+1 && end > base.Index {
		l.gone.Store(end)
	}
	return err
}

// limitTruncation lowers the last index of a truncation, so that entries which the archive needs stay in the log. If it
// lowers the index, it remembers the requested index for a later attempt.
func (l *BaseLog) limitTruncation(wanted uint64) uint64 {
	if limit := l.Deletable(); limit < wanted {
		l.postponed.Store(wanted)
		return limit
	}
	l.postponed.Store(0)
	return wanted
}

// Deletable returns the last entry that a truncation may delete.
func (l *BaseLog) Deletable() uint64 {
	if l.Released == nil {
		return math.MaxUint64
	}
	return l.Released()
}

// takePostponed reports whether a log truncation that had to wait for the archive can be done now. It returns true only
// once for each such truncation.
func (l *BaseLog) takePostponed() bool {
	wanted := l.postponed.Load()
	return wanted > 0 && wanted <= l.Deletable() && l.postponed.CompareAndSwap(wanted, 0)
}

// StoreLog implements raft.LogStore.
func (l *BaseLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l *BaseLog) StoreLogs(entries []*raft.Log) error {
	if err := proposer.CheckTerms(entries); err != nil {
		return err
	}
	gone := l.gone.Load()
	if base := l.Base.Load(); gone > 0 && len(entries) > 0 && entries[0].Index != base.Index+1 {
		return fmt.Errorf("%w: entry %d after %d", errLogGap, entries[0].Index, base.Index)
	}
	err := l.LogStore.StoreLogs(entries)
	if err == nil && gone > 0 {
		l.gone.Store(0)
	}
	return err
}

// setBase records the last entry of the snapshot from which the state was installed.
func (l *BaseLog) setBase(o datadir.Origin) {
	if o.Index > 0 {
		l.Base.Store(&o)
	}
}
