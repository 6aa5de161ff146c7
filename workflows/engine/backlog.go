package engine

import (
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// A run pins the events since its start. If it reads events one by one and continues as new, the next run
// needs earlier ones. Only the code knows which, and it may keep several positions. So the next run pins all
// events from the lowest position at which a wait of its predecessor ended.

// backlogKept is how long a chain hands a pin on without waiting for any event. Its code may have stopped reading.
const backlogKept = 7 * 24 * time.Hour

// runBacklog is the row 'H': BE8 held | BE8 since | BE8 read.
type runBacklog struct {
	held  event.Position // is pinned while the run is under way; 0: it has inherited nothing
	since int64          // when the run ended that has read there
	read  event.Position // the lowest at which a wait of this run has ended; 0: none has
}

func parseBacklog(row []byte, err error) (runBacklog, error) {
	if row == nil || err != nil {
		return runBacklog{}, err
	}
	r := wire.ReadRow(row)
	b := runBacklog{held: event.Position(r.BE8()), since: int64(r.BE8()), read: event.Position(r.BE8())}
	return b, r.Done(errRow, "backlog of a run")
}

// backlogKey is also the name of the pin.
func backlogKey(r *run) []byte { return numberKey(kindBacklog, r.number) }

func (w *work) backlog(r *run) (runBacklog, error) { return parseBacklog(w.tx.Get(backlogKey(r))) }

func (w *work) putBacklog(r *run, b runBacklog) {
	w.tx.Put(backlogKey(r), binary.BigEndian.AppendUint64(pair(uint64(b.held), uint64(b.since)), uint64(b.read)))
}

// noteRead is called before a wait is removed. at is the position of its event; 0: it got none.
func (w *work) noteRead(r *run, seq uint64, at event.Position) error {
	if w.tx.Feature() < feature.ChainBacklogs {
		return nil
	}
	b, err := w.backlog(r)
	if err == nil && at == 0 {
		at, err = w.searchedTo(r, seq)
	}
	if err == nil && (b.read == 0 || at < b.read) {
		b.read = at
		w.putBacklog(r, b)
	}
	return err
}

// searchedTo returns the position up to which an open wait is known to have no event.
func (w *work) searchedTo(r *run, seq uint64) (event.Position, error) {
	row, err := w.tx.Get(pairKey(kindLook, r.number, seq))
	if row == nil || err != nil {
		return w.tx.Position(), err
	}
	after, _, err := parseLook(row)
	return event.Position(after), err
}

// passBacklog is called when a run has ended. next continues it, or is nil.
func (w *work) passBacklog(r, next *run) error {
	b, err := w.backlog(r)
	if err != nil {
		return err
	}
	if b.held != 0 {
		w.tx.Unpin(b.held, backlogKey(r))
	}
	if b.read != 0 {
		b = runBacklog{held: b.read, since: w.tx.Stamp()}
	}
	if next == nil || w.tx.Stamp()-b.since > int64(backlogKept) {
		return nil
	}
	return w.holdBacklog(next, b)
}

// copyBacklog is for a reset or a retry, whose run may read all of it again.
func (w *work) copyBacklog(r, next *run) error {
	b, err := w.backlog(r)
	if err != nil {
		return err
	}
	return w.holdBacklog(next, b)
}

func (w *work) holdBacklog(r *run, b runBacklog) error {
	if b.held != 0 {
		b.held = max(b.held, w.tx.First())
		if err := w.tx.Pin(b.held, backlogKey(r)); err != nil {
			return err
		}
	}
	if b != (runBacklog{}) {
		w.putBacklog(r, b)
	}
	return nil
}

func (w *work) forgetBacklog(r *run) error {
	row, err := w.tx.Get(backlogKey(r))
	if row != nil {
		w.tx.Delete(backlogKey(r))
	}
	return err
}

// owedAfter returns the position after which a run must not miss a deleted event in silence: the start of its chain.
func owedAfter(v *core.View, r *run) (event.Position, error) {
	first, err := viewRun(v, r.first)
	if event.CodeOf(err) == event.CodeNotFound {
		return 0, nil // the chain is older than its runs are kept
	}
	if err != nil {
		return 0, err
	}
	b, err := parseBacklog(v.Get(machineName, backlogKey(first))) // the retry of a failed run begins a chain
	if b.held != 0 {
		return b.held, err
	}
	return first.pin, err
}
