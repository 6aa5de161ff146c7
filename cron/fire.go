package cron

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// defaultSource is that of events whose action names none.
const defaultSource = "/edri/schedules"

// AttrSchedule is the attribute of a fire's event that names its schedule.
const AttrSchedule = "edrischedule"

// lateAfter is how late a fire is that is counted as late.
const lateAfter = time.Second

// kind says why a schedule fires.
type kind byte

const (
	kindScheduled kind = iota
	kindTrigger
	kindBackfilled
)

func (k kind) String() string { return [...]string{"scheduled", "trigger", "backfill"}[k] }

// fire is one fire of a schedule. No two are the same, ever.
type fire struct {
	incarnation uint64
	kind        kind
	batch       uint64   // of a trigger or backfill
	key         ids.Hash // of the batch
	nominal     int64

	// Set by identify.
	hash   ids.Hash
	number uint64 // takes the place of the incarnation in the id of an event
}

// id is that of the fire's event, or the end of its run's id.
func (f fire) id() string {
	number := cmp.Or(f.number, f.incarnation)
	at := formatTime(f.nominal)
	if f.kind == kindScheduled {
		return fmt.Sprintf("%d/%s/%s", number, f.kind, at)
	}
	return fmt.Sprintf("%d/%s/%d/%s", number, f.kind, f.batch, at)
}

func formatTime(t int64) string { return time.Unix(0, t).UTC().Format(time.RFC3339Nano) }

// Reasons for which a fire has no event.
const (
	reasonOverlap  = "overlap"
	reasonFull     = "buffer is full"
	reasonBuffered = "buffered"
	reasonRemoved  = "the schedule is removed"
	reasonPaused   = "the schedule is paused"
	reasonStopped  = "the backfill is stopped"
)

// fired is the result of a fire.
type fired struct {
	id       string
	position event.Position // 0: nothing was appended, for the reason, if there is one
	reason   string
}

// skipped reports whether the fire is left out for good.
func (d fired) skipped() bool { return d.reason == reasonOverlap || d.reason == reasonFull }

// result is an edri.v1.OpResult with schedule_fired.
func (d fired) result() []byte {
	body := wire.AppendBytes(nil, 1, []byte(d.id))
	body = wire.AppendUint(body, 2, uint64(d.position))
	return wire.AppendMessage(nil, 31, wire.AppendBytes(body, 3, []byte(d.reason)))
}

// fire executes a schedule's action, unless another fire of it is not over. It changes the
// counters of s, which the caller puts.
func (m *Machine) fire(tx *core.Tx, s *schedule, f fire) (fired, error) {
	if err := f.identify(tx, s); err != nil {
		return fired{}, err
	}
	reason, err := m.overlapped(tx, s, f)
	if err != nil {
		return fired{}, err
	}
	if reason != "" && f.kind == kindScheduled && !s.spec.explicitSkip && s.spec.overlap != overlapCancelOther {
		tx.Note(noteBlocked{string(s.name)})
	}
	if reason == reasonBuffered {
		return fired{id: f.id(), reason: reason}, nil
	} else if reason != "" {
		s.Skipped++
		return fired{id: f.id(), reason: reason}, tellSkipped(tx, s, f, reason)
	}
	return m.act(tx, s, f, 0)
}

// act executes a schedule's action; batch is that of the backfill to which the run
// belongs, 0: none. An action that fails leaves nothing, and is told and counted.
func (m *Machine) act(tx *core.Tx, s *schedule, f fire, batch uint64) (fired, error) {
	if err := f.identify(tx, s); err != nil {
		return fired{}, err
	}
	var d done
	err := tx.Attempt(func(tx *core.Tx) (err error) {
		if d, err = s.spec.action.do(m, tx, s, f); err == nil && d.number != 0 {
			owner{f.incarnation, batch}.put(tx, run{s.spec.action.kind(), d.number})
		}
		return err
	})
	if refused, ok := errors.AsType[*event.Error](err); ok {
		s.Failed++
		if lacksRight(refused) {
			s.alarm(tx, problemDenied, refused.Message)
		} else if refused.Code == event.CodeNotFound && f.kind == kindScheduled {
			s.alarm(tx, problemNotFound, refused.Message)
		} else if refused.Code == event.CodeQuotaExceeded && f.kind != kindTrigger {
			s.alarm(tx, problemFull, refused.Message)
		}
		return fired{id: f.id(), reason: refused.Error()}, tellFailed(tx, s, f, refused.Error())
	}
	if err != nil {
		return fired{}, err
	}
	s.Fired++
	if f.kind == kindScheduled && tx.Now()-f.nominal-s.spec.jitter > int64(lateAfter) {
		s.Late++
	}
	return fired{id: f.id(), position: d.position, reason: d.reason}, nil
}

// lacksRight reports whether an action has failed for a right that the schedule's maker lacked. If the right is
// to another workflow's run, the engine answers exists, so that it reveals nothing about that run.
func lacksRight(err *event.Error) bool {
	return err.Code == event.CodeDenied || err.Code == event.CodeExists && strings.Contains(err.Message, "belongs to a run of another workflow")
}
