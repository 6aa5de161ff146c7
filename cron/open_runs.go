package cron

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxBuffered is how many fires of a schedule may wait for the end of another.
const maxBuffered = 1000

// run is unfinished work that a fire began: a request by its position, or work of another
// kind by the number that its machine gave it.
type run struct {
	kind   actionKind
	number uint64
}

// key is that of the row by which a run that ends is found.
func (r run) key() []byte {
	return binary.BigEndian.AppendUint64([]byte{kindRun, byte(r.kind)}, r.number)
}

// runningKey is the key of the row of a schedule's run. Those of a schedule stand from
// numberKey(kindRunning, incarnation) up to that of the next.
func runningKey(incarnation uint64, r run) []byte {
	return binary.BigEndian.AppendUint64(append(numberKey(kindRunning, incarnation), byte(r.kind)), r.number)
}

// runOf returns the run of a runningKey.
func runOf(key []byte) run {
	return run{actionKind(key[9]), binary.BigEndian.Uint64(key[10:])}
}

// madeUpKey is runningKey for a run of a backfill. These are apart, so that the schedule's
// own times go on meanwhile.
func madeUpKey(incarnation, batch uint64, r run) []byte {
	return binary.BigEndian.AppendUint64(append(pairKey(kindMadeUp, incarnation, batch), byte(r.kind)), r.number)
}

// owner is whose a run is: of a schedule, and of its backfill unless batch is 0.
type owner struct{ incarnation, batch uint64 }

func (o owner) key(r run) []byte {
	if o.batch != 0 {
		return madeUpKey(o.incarnation, o.batch, r)
	}
	return runningKey(o.incarnation, r)
}

// put keeps that a run is under way, in two rows.
func (o owner) put(tx *core.Tx, r run) {
	tx.Put(o.key(r), []byte{rowVersion})
	row := binary.BigEndian.AppendUint64(nil, o.incarnation)
	if o.batch != 0 {
		row = binary.BigEndian.AppendUint64(row, o.batch)
	}
	tx.Put(r.key(), row)
}

func (o owner) delete(tx *core.Tx, r run) {
	tx.Delete(o.key(r))
	tx.Delete(r.key())
}

// ownerOf returns whose a run is, false if it is no schedule's.
func ownerOf(tx *core.Tx, r run) (o owner, found bool, err error) {
	row, err := tx.Get(r.key())
	if row == nil || err != nil {
		return owner{}, false, err
	}
	o, err = parseOwner(row)
	return o, true, err
}

func parseOwner(row []byte) (o owner, err error) {
	b := wire.ReadRow(row)
	o.incarnation = b.BE8()
	if b.More() {
		o.batch = b.BE8()
	}
	return o, b.Done(errRow, "run of a schedule")
}

// running returns the first keys of a schedule's runs.
func running(tx *core.Tx, incarnation uint64, limit int) ([][]byte, error) {
	return keysOf(tx, numberKey(kindRunning, incarnation), numberKey(kindRunning, incarnation+1), limit)
}

// occupied reports whether anything that the schedule's fires have begun is under way, those
// of backfills included.
func occupied(tx *core.Tx, s *schedule) (bool, error) {
	for _, kind := range [...]byte{kindRunning, kindMadeUp} {
		open, err := keysOf(tx, numberKey(kind, s.incarnation), numberKey(kind, s.incarnation+1), 1)
		if err != nil || len(open) > 0 {
			return true, err
		}
	}
	return false, nil
}

// overlapped returns why a fire does not happen now, "" if it does.
func (m *Machine) overlapped(tx *core.Tx, s *schedule, f fire) (reason string, err error) {
	if _, lasts := s.spec.action.(lasting); !lasts {
		return "", nil
	}
	replaces := s.spec.overlap == overlapCancelOther
	if replaces {
		if err := m.cancelOthers(tx, s); err != nil {
			return "", err
		}
	}
	open, err := running(tx, s.incarnation, 1)
	if err != nil {
		return "", err
	}
	if len(open) == 0 {
		// The run of a backfill may have the id that this one is to have.
		busy, err := false, error(nil)
		if tx.Feature() >= feature.BackfillOverlap && s.spec.exclusive() {
			busy, err = occupied(tx, s)
		}
		if err != nil || !busy {
			return "", err
		}
		if !replaces {
			return buffer(tx, s, f, maxBuffered), nil
		}
	}
	switch s.spec.overlap {
	case overlapAllow:
		return "", nil
	case overlapCancelOther:
		tx.Note(noteReplaces{string(s.name)})
		return buffer(tx, s, f, 1), nil
	case overlapBufferOne:
		return buffer(tx, s, f, 1), nil
	case overlapBufferAll:
		return buffer(tx, s, f, maxBuffered), nil
	}
	return reasonOverlap, nil
}

// buffer lets a fire wait, unless as many do as may.
func buffer(tx *core.Tx, s *schedule, f fire, most uint64) (reason string) {
	if s.buffered >= most {
		return reasonFull
	}
	s.buffered++
	tx.Put(pairKey(kindBuffered, s.incarnation, tx.Incarnation()), f.appendTo(nil))
	return reasonBuffered
}

// cancelOthers makes room for a fire that takes the place of all before it: their runs are
// canceled, and the waiting fires are left out. A run that needs time to end keeps its
// rows, and the fire waits for its end.
func (m *Machine) cancelOthers(tx *core.Tx, s *schedule) error {
	newer := tx.Feature() >= feature.ReplaceWaits // before, nobody waited for an end
	if newer {
		if err := dropBuffered(tx, s, reasonOverlap); err != nil {
			return err
		}
	}
	open, err := running(tx, s.incarnation, math.MaxInt)
	if err != nil {
		return err
	}
	maker, err := s.asMaker(tx)
	if err != nil {
		return err
	}
	for _, key := range open {
		r, o := runOf(key), owner{incarnation: s.incarnation}
		// Not the schedule's present action: an update may have changed its kind.
		began, ok := newAction(r.kind).(lasting)
		if !ok {
			return fmt.Errorf("%w: a run of kind %d", errRow, r.kind)
		}
		o.delete(tx, r) // first: if it ends at once, this fire and no other is next
		over, err := began.cancel(m, maker, r.number)
		if err != nil {
			return err
		}
		if newer && !over {
			o.put(tx, r)
		}
	}
	return nil
}

// dropBuffered leaves out the fires that wait for the end of another, for a reason.
func dropBuffered(tx *core.Tx, s *schedule, reason string) error {
	for s.buffered > 0 {
		f, found, err := takeBuffered(tx, s)
		if err != nil || !found {
			return err
		}
		if err := leaveOut(tx, s, f, reason); err != nil {
			return err
		}
	}
	return nil
}

// leaveOut tells that a fire which waited does not happen.
func leaveOut(tx *core.Tx, s *schedule, f fire, reason string) error {
	s.Skipped++
	if f.kind == kindScheduled && s.left > 0 {
		s.left = min(s.left+1, s.spec.limit) // it was counted when it began to wait
	}
	return tellSkipped(tx, s, f, reason)
}

// takeBuffered takes out the first of the fires that wait.
func takeBuffered(tx *core.Tx, s *schedule) (f fire, found bool, err error) {
	first, err := keysOf(tx, numberKey(kindBuffered, s.incarnation), numberKey(kindBuffered, s.incarnation+1), 1)
	if err != nil {
		return fire{}, false, err
	}
	if len(first) == 0 {
		s.buffered = 0
		return fire{}, false, nil
	}
	row, err := tx.Get(first[0])
	if err != nil {
		return fire{}, false, err
	}
	if f, err = parseFire(s.incarnation, row); err != nil {
		return fire{}, false, err
	}
	tx.Delete(first[0])
	s.buffered--
	return f, true, nil
}

// appendTo is the row of a fire that waits: kind | BE8 batch | BE8 nominal | key, if it has one.
func (f fire) appendTo(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, byte(f.kind)), f.batch)
	return appendKey(binary.BigEndian.AppendUint64(dst, uint64(f.nominal)), f.key)
}

func parseFire(incarnation uint64, row []byte) (fire, error) {
	r := wire.ReadRow(row)
	f := fire{incarnation: incarnation, kind: kind(r.Byte()), batch: r.BE8(), nominal: int64(r.BE8()), key: readKey(&r)}
	if f.kind > kindBackfilled {
		r.Fail()
		f.kind = kindScheduled
	}
	return f, r.Done(errRow, "fire that waits")
}

// ended is called in apply where something ends that a fire may have begun, whatever it
// is: the next fire that waits for that happens. tx has this machine's table.
func (m *Machine) ended(tx *core.Tx, over run) error {
	o, found, err := ownerOf(tx, over)
	if err != nil || !found {
		return err
	}
	o.delete(tx, over)
	s, found, err := load(tx, o.incarnation)
	if err != nil || !found {
		return err
	}
	if s.buffered > 0 {
		if err := m.fireBuffered(tx, s); err != nil {
			return err
		}
		s.put(tx)
	}
	return wakeBackfills(tx, s)
}

// fireBuffered makes the waiting fires, in the order in which they came, until a run is
// open again.
func (m *Machine) fireBuffered(tx *core.Tx, s *schedule) error {
	for s.buffered > 0 {
		open, err := running(tx, s.incarnation, 1)
		if err != nil || len(open) > 0 {
			return err
		}
		if s.spec.exclusive() {
			if busy, err := occupied(tx, s); err != nil || busy {
				return err
			}
		}
		f, found, err := takeBuffered(tx, s)
		if err != nil || !found {
			return err
		}
		if s.paused && f.kind == kindScheduled && tx.Feature() >= feature.PauseSkipsBuffered {
			err = leaveOut(tx, s, f, reasonPaused)
		} else {
			_, err = m.act(tx, s, f, 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
