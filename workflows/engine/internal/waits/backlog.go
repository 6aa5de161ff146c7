package waits

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A run pins the events since its start. If it reads events one by one and continues as new, the next run
// needs earlier ones. Only the code knows which, and it may keep several positions. So a chain remembers
// for each type of event where its waits last ended, and the next run pins all events from the lowest of these.

const (
	// BacklogKept is how long a chain remembers a type without waiting for it. Its code may have stopped reading.
	BacklogKept = 7 * 24 * time.Hour
	// maxReadTypes is how many types a chain tells apart. All further ones count as otherTypes.
	maxReadTypes = 16
	otherTypes   = 0
)

// Backlog is the row 'H': BE8 held | BE8 began | for each type: BE8 hash | BE8 at | BE8 since.
type Backlog struct {
	Held  event.Position // is pinned while the run is under way; 0: it has inherited nothing
	began event.Position // the start of the chain, whose first run may be forgotten; 0: this run's start
	types []readType
}

// readType says how far the last run that waited for a type of event has read.
type readType struct {
	hash  uint64
	at    event.Position // the lowest at which one of these waits has ended
	since int64          // when that run ended; 0: it is this run
}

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

func (b *Backlog) IsEmpty() bool { return b.began == 0 && len(b.types) == 0 }

// read records the end of a wait, and reports whether that changes the row.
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

// BacklogKey is also the name of the pin.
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

// noteRead is called before a wait is removed. at is the position of its event; 0: it got none.
func noteRead(tx *core.Tx, r *rows.Run, seq uint64, waiter []byte, at event.Position) error {
	if tx.Feature() < feature.ChainBacklogs {
		return nil
	}
	typ, _, _, ok := SplitWaiter(waiter)
	if !ok {
		return rows.ErrCorrupt
	}
	hash := fnv.New64a()
	hash.Write([]byte(typ))
	b, err := readBacklog(tx, r)
	if err == nil && at == 0 {
		at, err = searchedTo(tx, r, seq)
	}
	if err == nil && b.read(hash.Sum64(), at) {
		putBacklog(tx, r, b)
	}
	return err
}

// searchedTo returns the position up to which an open wait is known to have no event.
func searchedTo(tx *core.Tx, r *rows.Run, seq uint64) (event.Position, error) {
	row, err := tx.Get(rows.PairKey(rows.KindLook, r.Number, seq))
	if row == nil || err != nil {
		return tx.Position(), err
	}
	after, _, err := ParseLook(row)
	return event.Position(after), err
}

// PassBacklog is called when a run has ended. next continues it, or is nil.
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

// CopyBacklog is for a reset or a retry, whose run may read all of it again.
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

func ForgetBacklog(tx *core.Tx, r *rows.Run) error {
	row, err := tx.Get(BacklogKey(r))
	if row != nil {
		tx.Delete(BacklogKey(r))
	}
	return err
}

// chainStart returns the position after which a run must not miss a deleted event in silence: the start of its chain.
func chainStart(v *core.View, r *rows.Run) (event.Position, error) {
	b, err := ParseBacklog(v.Get(rows.Table, BacklogKey(r)))
	if err != nil {
		return 0, err
	}
	began := cmp.Or(b.began, r.Pin)
	first, err := rows.ViewRun(v, r.First) // the chain may be older than feature.ChainBacklogs
	if event.CodeOf(err) == event.CodeNotFound {
		return began, nil
	}
	if err != nil {
		return 0, err
	}
	return min(began, first.Pin), nil
}
