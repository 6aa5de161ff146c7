package engine

import (
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// Of signals and updates a run keeps so many that it has not consumed. Of results there
// are never more than the run has asked for.
const (
	maxMail      = 2000
	maxMailBytes = 16 << 20
)

// Of signals a run keeps so many, with those that it has consumed and its code has not
// received: they all go on to the run that continues it.
const (
	maxUnreceived      = 10_000
	maxUnreceivedBytes = 64 << 20
)

// Updates and their answers are kept until a run is forgotten, so that the same again is
// answered as it was. A run therefore takes so many, and none once it keeps answers of so
// many bytes. It may answer all that it has taken.
const (
	maxUpdates     = 2000
	maxAnswerBytes = 16 << 20
)

// deliver puts an entry into a run's inbox.
func deliver(tx *core.Tx, r *run, kind string, data []byte) {
	enter(tx, r, entry{kind: []byte(kind), data: data})
}

func enter(tx *core.Tx, r *run, e entry) {
	r.dirty = true
	r.last++
	e.time = entryTime(tx)
	tx.Put(pairKey(kindEntry, r.number, r.last), e.append(nil))
}

// sendSignal delivers a signal from others, unless the run has too many already. start is as in keepStart.
func sendSignal(tx *core.Tx, r *run, s *signal, start []byte) error {
	data := signalData(s)
	signals, bytes := r.mail+r.unreceived, r.mailBytes+r.unreceivedBytes
	switch {
	case signals >= maxUnreceived:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has %d signals and updates that its code has not received, the most there may be", r.name(), signals)
	case bytes+uint64(len(data)) > maxUnreceivedBytes:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has signals and updates of %d bytes that its code has not received; %d more would be above %d", r.name(), bytes, len(data), maxUnreceivedBytes)
	}
	if err := deliverMail(tx, tx.Actor(), r, workflows.KindSignal, data); err != nil {
		return err
	}
	return keepStart(tx, r, s.name, start)
}

// deliverMail is deliver for signals and updates, which it refuses from a run with too many.
func deliverMail(tx *core.Tx, actor string, r *run, kind string, data []byte) error {
	switch events := r.events + r.last - r.read; {
	case events >= maxMailEvents && tx.Feature() >= feature.HistoryLimitsSignals && kind != workflows.KindStepResolved:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has a history of %d events, and takes no signals and updates from %d on: let it continue as new", r.name(), events, maxMailEvents)
	case r.mail >= maxMail:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has %d signals and updates that it has not taken, the most there may be", r.name(), r.mail)
	case r.mailBytes+uint64(len(data)) > maxMailBytes:
		return event.Errorf(event.CodeQuotaExceeded, "run %s has signals and updates of %d bytes that it has not taken; %d more would be above %d", r.name(), r.mailBytes, len(data), maxMailBytes)
	}
	r.mail++
	r.mailBytes += uint64(len(data))
	enter(tx, r, entry{actor: actor, mail: true, kind: []byte(kind), data: data})
	return nil
}

// readNext counts the next entry of the inbox as read, and returns the key of its row.
func (r *run) readNext() []byte {
	r.dirty = true
	r.read++
	return pairKey(kindEntry, r.number, r.read)
}

// readEntry returns a copy of an entry.
func readEntry(tx *core.Tx, key []byte) (entry, error) {
	row, err := tx.Get(key)
	if err != nil {
		return entry{}, err
	}
	return parseEntry(clone(row))
}

// removeEntry deletes an entry that was read.
func removeEntry(tx *core.Tx, r *run, key []byte, e *entry) {
	tx.Delete(key)
	if e.mail && !e.carried {
		r.mail--
		r.mailBytes -= uint64(len(e.data))
	}
}

func signalData(s *signal) []byte {
	var o jsonwrite.Object
	return o.Text("name", s.name).JSON("input", s.input).Done()
}

// signal executes signal_run.
func (x *execution) signal(o signalOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil {
		return nil, err
	}
	return changed(r), sendSignal(x.tx, r, o.signal, nil)
}

// update executes update_run. An update whose id the run or its chain knows is a repeat.
func (x *execution) update(o updateOp) ([]byte, error) {
	r, err := x.find(o.target)
	if err != nil {
		return nil, err
	}
	key := updateKey(r.number, o.updateID)
	if row, err := x.tx.Get(key); row != nil || err != nil {
		return changed(r), err
	}
	if number, err := answeredBefore(x.tx, r, o.updateID); number != 0 || err != nil {
		return changed(&run{number: number}), err
	}
	if r, err = x.running(o.target); err != nil {
		return nil, err
	}
	switch {
	case r.updates >= maxUpdates:
		return nil, event.Errorf(event.CodeQuotaExceeded, "run %s has taken %d updates, the most there may be: let it continue as new", r.name(), r.updates)
	case r.answers >= maxAnswerBytes:
		return nil, event.Errorf(event.CodeQuotaExceeded, "run %s keeps answers to updates of %d bytes, and takes no more from %d on: let it continue as new", r.name(), r.answers, maxAnswerBytes)
	}
	var data jsonwrite.Object
	data.Text("id", o.updateID).Text("name", o.name).JSON("input", o.input)
	if err := deliverMail(x.tx, x.tx.Actor(), r, workflows.KindUpdate, data.Done()); err != nil {
		return nil, err
	}
	openUpdate(x.tx, r, o.updateID)
	return changed(r), nil
}

// openUpdate keeps that an update is to be answered.
func openUpdate(tx *core.Tx, r *run, id []byte) {
	r.dirty = true
	r.set(flagUpdated, true)
	r.updates++
	tx.Put(updateKey(r.number, id), (&update{}).append(nil))
}

// answerUpdate answers an update that is open.
func answerUpdate(tx *core.Tx, r *run, id []byte, o outcome) error {
	key := updateKey(r.number, id)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	u, err := parseUpdate(row)
	if err != nil || u.done {
		return err
	}
	r.dirty = true
	r.answers += o.size()
	tx.Put(key, (&update{done: true, outcome: o}).append(nil))
	tx.Note(noteUpdate{number: r.number})
	return nil
}

// countUpdates counts the updates of a run whose row does not say how many there are.
func countUpdates(tx *core.Tx, r *run) error {
	lo, hi := pairsOf(kindUpdate, r.number)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		u, err := parseUpdate(it.Value())
		if err != nil {
			return err
		}
		r.updates++
		r.answers += u.size()
	}
	return it.Err()
}

// cancel executes cancel_run.
func (x *execution) cancel(o noteOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil {
		return nil, err
	}
	return changed(r), x.cancelRun(r, o.note)
}

// cancelRun asks a run to end, once.
func (x *execution) cancelRun(r *run, reason []byte) error {
	return x.cancelAs(x.tx.Actor(), r, reason)
}

func (x *execution) cancelAs(actor string, r *run, reason []byte) error {
	switch {
	case isIdle(x.tx, r):
		return x.cancelIdle(actor, r, reason)
	case r.is(flagCanceling):
		return nil
	}
	r.set(flagCanceling, true)
	deliverFrom(x.tx, actor, r, workflows.KindCancelRequested, noteData(reason, nil))
	return keepActor(x.tx, r, canceledBy, actor)
}

// lose notes that the workers of runs are gone, unless these have gone on since.
func (x *execution) lose(list []lost) ([]byte, error) {
	for _, l := range list {
		r, err := x.Run(l.number)
		if err != nil {
			return nil, err
		}
		if r != nil && r.status == statusRunning && r.advance == l.advance && r.is(flagBusy) {
			if err := cmp.Or(deliverLoss(x.tx, r), x.permits.losePermits(r)); err != nil {
				return nil, err
			}
			restamp(x.tx, r)
		}
	}
	return nil, nil
}

// deliverLoss tells a run that its worker is gone. A worker begins no step before it has committed the last loss.
// So if that is still unread, no attempt was lost.
func deliverLoss(tx *core.Tx, r *run) error {
	for n := r.last; n > r.read && tx.Feature() >= feature.SuspectSteps; n-- {
		e, err := readEntry(tx, pairKey(kindEntry, r.number, n))
		if err != nil || string(e.kind) == workflows.KindWorkerLost {
			return err
		}
	}
	deliver(tx, r, workflows.KindWorkerLost, noteData(nil, nil))
	return nil
}

// pause executes pause_run.
func (x *execution) pause(o pauseOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil || r.is(flagPaused) == o.paused {
		return changed(r), err
	}
	kind := workflows.KindPaused
	if !o.paused {
		kind = workflows.KindResumed
	}
	blocked := r.is(flagBlocked)
	if o.paused {
		if err := keepActor(x.tx, r, pausedBy, x.tx.Actor()); err != nil {
			return nil, err
		}
	}
	if err := x.setPaused(r, kind, o.paused, o.note, nil); err != nil {
		return nil, err
	}
	if blocked && !o.paused {
		// A step that blocked the run would else wait for ever.
		deliverFrom(x.tx, x.tx.Actor(), r, workflows.KindRetryRequested, noteData(o.note, nil))
	}
	return changed(r), nil
}

func (x *execution) setPaused(r *run, kind string, paused bool, reason, details []byte) error {
	return x.setPausedAs(x.tx.Actor(), r, kind, paused, reason, details)
}

func (x *execution) setPausedAs(actor string, r *run, kind string, paused bool, reason, details []byte) error {
	r.set(flagPaused, paused)
	r.set(flagBlocked, false)
	if err := setNote(x.tx, r, reason); err != nil {
		return err
	}
	if !paused {
		if err := cmp.Or(keepActor(x.tx, r, pausedBy, ""), x.permits.resumeClaims(r)); err != nil {
			return err
		}
	}
	return x.recordAs(actor, r, kind, entryTime(x.tx), noteData(reason, details), nil)
}

// retry executes retry_run. It refuses a run that a person paused: nothing has failed there that
// could be tried anew.
func (x *execution) retry(o retryPausedOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil {
		return nil, err
	}
	if !r.is(flagPaused) {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s is not paused", r.name())
	}
	if !r.is(flagBlocked) {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s was paused by request and not by a failure: resume it", r.name())
	}
	if err := x.setPaused(r, workflows.KindResumed, false, o.note, o.details()); err != nil {
		return nil, err
	}
	deliverFrom(x.tx, x.tx.Actor(), r, workflows.KindRetryRequested, noteData(o.note, nil))
	return changed(r), nil
}

// setNote says why a run is as it is.
func setNote(tx *core.Tx, r *run, note []byte) error {
	d, err := readDetails(tx, r.number)
	if err != nil || string(d.note) == string(note) {
		return err
	}
	d.note = note
	tx.Put(numberKey(kindDetails, r.number), d.append(nil))
	return nil
}

func readDetails(tx *core.Tx, number uint64) (details, error) {
	row, err := tx.Get(numberKey(kindDetails, number))
	if err != nil {
		return details{}, err
	}
	return parseDetails(append([]byte(nil), row...))
}
