package waits

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Retention keeps the events that a run may wait for, from its start on (holds.go). That is not enough for a run that
// reads events one by one and then hands over to a successor (continue-as-new). The successor needs unread events from
// before its own start.
//
// Only the workflow's code knows which events, and it may read from several positions. So a Backlog stores how far the
// run has read each event type. The cluster's limits keep all events from the lowest of these positions on.

const (
	// BacklogKept is how long unread events of a type stay protected from retention after a run and its successors have
	// stopped waiting for that type. A limit is needed because the code may never read the type again.
	BacklogKept = 7 * 24 * time.Hour
	// maxReadTypes limits the event types that have their own read position in a Backlog. All further types share one
	// entry (otherTypes).
	maxReadTypes = 16
	otherTypes   = 0
)

// Backlog says which earlier events a run and its successors may still read, so that retention keeps these events (row
// 'H'). The stored layout is: BE8 held | BE8 began | for each type: BE8 hash | BE8 at | BE8 since.
type Backlog struct {
	Held event.Position // retention keeps the events from this position on; 0 means that none are held
	// began is the position at which the run's first predecessor started. It is stored here because that run may have
	// been deleted. It is 0 in the first run itself.
	began event.Position
	types []readType
}

// readType says how far one type of event has been read, by the last run that waited for that type.
type readType struct {
	hash  uint64
	at    event.Position // the lowest position at which a wait of that run has ended
	since int64          // when that run ended, or 0 if it is the current run
}

// ParseBacklog decodes a Backlog. The arguments are the results of reading the row with Get.
func ParseBacklog(row []byte, err error) (Backlog, error) {
	if row == nil || err != nil {
		return Backlog{}, err
	}
	r := wire.ReadRow(row)
	b := Backlog{Held: event.Position(r.BE8()), began: event.Position(r.BE8())}
	for r.More() {
		b.types = append(b.types, readType{hash: r.BE8(), at: event.Position(r.BE8()), since: int64(r.BE8())})
	}
	return b, r.Done(rows.ErrCorrupt, "backlog of a run")
}

// IsEmpty reports whether the backlog has nothing to store.
func (b *Backlog) IsEmpty() bool { return b.began == 0 && len(b.types) == 0 }

// read records the position at which a wait has ended, for the event type with the given hash. It reports whether b has
// changed.
func (b *Backlog) read(hash uint64, at event.Position) bool {
	i := slices.IndexFunc(b.types, func(t readType) bool { return t.hash == hash })
	switch {
	case i < 0 && len(b.types) >= maxReadTypes && hash != otherTypes:
		return b.read(otherTypes, at)
	case i < 0:
		b.types = append(b.types, readType{hash: hash, at: at})
	case b.types[i].since != 0 || at < b.types[i].at:
		b.types[i] = readType{hash: hash, at: at}
	default:
		return false
	}
	return true
}

// BacklogKey returns the key of a run's Backlog row. The key also names the pin, which protects the backlog's events
// from retention.
func BacklogKey(r *rows.Run) []byte { return rows.NumberKey(rows.KindBacklog, r.Number) }

func readBacklog(tx *core.Tx, r *rows.Run) (Backlog, error) {
	return ParseBacklog(tx.Get(BacklogKey(r)))
}

func putBacklog(tx *core.Tx, r *rows.Run, b Backlog) {
	row := rows.Pair(uint64(b.Held), uint64(b.began))
	for _, t := range b.types {
		row = binary.BigEndian.AppendUint64(row, t.hash)
		row = append(row, rows.Pair(uint64(t.at), uint64(t.since))...)
	}
	tx.Put(BacklogKey(r), row)
}

// noteRead records how far a wait has read the journal, so that retention keeps the later events for the run's
// successor. Call it before the wait is removed. The position is that of the received event, or 0 if no event arrived.
func noteRead(tx *core.Tx, r *rows.Run, seq uint64, waiter []byte, at event.Position) error {
	if tx.Feature() < feature.ChainBacklogs {
		return nil
	}
	typ, _, _, ok := SplitWaiter(waiter)
	if !ok {
		return rows.ErrCorrupt
	}
	b, err := readBacklog(tx, r)
	if err == nil && at == 0 {
		at, err = searchedTo(tx, r, seq, waiter)
	}
	if err == nil && b.read(hashOfType([]byte(typ)), at) {
		putBacklog(tx, r, b)
	}
	return err
}

// searchedTo returns the position up to which the journal is known to have no matching event for a run's open wait.
func searchedTo(tx *core.Tx, r *rows.Run, seq uint64, waiter []byte) (event.Position, error) {
	row, err := tx.Get(rows.PairKey(rows.KindLook, r.Number, seq))
	if row != nil {
		after, _, err := ParseLook(row)
		return event.Position(after), err
	}
	if err != nil || tx.Feature() < feature.IndexedWaits {
		return tx.Position(), err
	}
	late, err := parseLate(tx.Get(LateKey(groupOf(waiter))))
	return cmp.Or(late.after, tx.Position()), err
}

// PassBacklog is called when r has ended. It lets retention delete the older events that were kept for r to read. If r
// has a successor (next), the events that the successor may still read stay protected.
func PassBacklog(tx *core.Tx, r, next *rows.Run) error {
	b, err := readBacklog(tx, r)
	if err != nil {
		return err
	}
	if b.Held != 0 {
		tx.Unpin(b.Held, BacklogKey(r))
	}
	if next == nil || tx.Feature() < feature.ChainBacklogs {
		return nil
	}
	passed := Backlog{began: cmp.Or(b.began, r.Pin)}
	for _, t := range b.types {
		t.since = cmp.Or(t.since, tx.Stamp())
		if tx.Stamp()-t.since <= int64(BacklogKept) {
			passed.types = append(passed.types, t)
			passed.Held = min(cmp.Or(passed.Held, t.at), t.at)
		}
	}
	return holdBacklog(tx, next, passed)
}

// CopyBacklog lets the run that resets or retries r protect the same earlier events from retention as r did. The new
// run may read all these events again.
func CopyBacklog(tx *core.Tx, r, next *rows.Run) error {
	b, err := readBacklog(tx, r)
	if err != nil {
		return err
	}
	return holdBacklog(tx, next, b)
}

func holdBacklog(tx *core.Tx, r *rows.Run, b Backlog) error {
	if b.Held != 0 {
		b.Held = max(b.Held, tx.First())
		if err := tx.Pin(b.Held, BacklogKey(r)); err != nil {
			return err
		}
	}
	if !b.IsEmpty() {
		putBacklog(tx, r, b)
	}
	return nil
}

// ForgetBacklog deletes a run's Backlog row.
func ForgetBacklog(tx *core.Tx, r *rows.Run) error {
	row, err := tx.Get(BacklogKey(r))
	if row != nil {
		tx.Delete(BacklogKey(r))
	}
	return err
}

// chainStart returns the position at which a run's first predecessor started, or the run itself if it has none. If a matching
// event after this position was purged, the wait must fail instead of skipping the event.
func chainStart(v *core.View, number uint64) (event.Position, error) {
	r, err := rows.ViewRun(v, number)
	if err != nil {
		return 0, err
	}
	b, err := ParseBacklog(v.Get(rows.Table, BacklogKey(r)))
	if err != nil {
		return 0, err
	}
	began := cmp.Or(b.began, r.Pin)
	first, err := rows.ViewRun(v, r.First) // The first run may be older than feature.ChainBacklogs.
	if event.CodeOf(err) == event.CodeNotFound {
		return began, nil
	}
	if err != nil {
		return 0, err
	}
	return min(began, first.Pin), nil
}
