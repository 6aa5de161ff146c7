package cron

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// TypeAppendFailed is the type of the event that tells that a delayed event could not be
// appended, and StreamDelayed its stream.
const (
	TypeAppendFailed = "edri.append.failed"
	StreamDelayed    = "edri/delayed"
)

// identityBytes are those of a fingerprint that stand for source and id; the others
// stand for the content.
const identityBytes = 16

// laterRow is the row of an event that waits to be appended, under its identity:
//
//	version | BE8 at | BE8 timer | 8 bytes digest | uvarint length, stream | event
type laterRow struct {
	at     int64
	timer  uint64
	digest [8]byte
	stream []byte
	event  []byte
}

func (l *laterRow) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, rowVersion), uint64(l.at))
	dst = append(binary.BigEndian.AppendUint64(dst, l.timer), l.digest[:]...)
	return append(wire.AppendText(dst, l.stream), l.event...)
}

// parseLater reads a row, which stream and event alias.
func parseLater(row []byte) (laterRow, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	l := laterRow{at: int64(r.BE8()), timer: r.BE8()}
	binary.BigEndian.PutUint64(l.digest[:], r.BE8())
	l.stream = r.Text()
	l.event = r.Rest()
	return l, r.Done(errRow, "delayed event")
}

// target returns the stream to which the event will be appended.
func (l *laterRow) target() string {
	if len(l.stream) > 0 {
		return string(l.stream)
	}
	h, _ := event.ScanHeader(l.event) // appendLater has read it
	return string(h.DefaultStream())
}

// laterKey returns the key of an event's row, and its digest.
func laterKey(h *event.Header) (key []byte, digest [8]byte) {
	f := h.Fingerprint().AppendTo(nil)
	copy(digest[:], f[identityBytes:])
	return append([]byte{kindLater}, f[:identityBytes]...), digest
}

// laterKeyOf is laterKey for an event of which only the identity is known.
func laterKeyOf(source, id []byte) ([]byte, error) {
	e := event.Event{Source: string(source), ID: string(id), Type: "any"}
	b, err := event.AppendValid(nil, &e)
	if err != nil {
		return nil, err
	}
	h, err := event.ScanHeader(b)
	key, _ := laterKey(&h)
	return key, err
}

// appendLater executes append_later.
func (m *Machine) appendLater(tx *core.Tx, o laterOp) ([]byte, error) {
	h, err := event.ScanHeader(o.event)
	if err != nil {
		return nil, fmt.Errorf("%w: delayed event: %v", core.ErrUndecodable, err)
	}
	if o.delay > 0 {
		o.at = max(tx.Now(), 0) + o.delay
		if o.at <= 0 || o.at > maxTime {
			return nil, invalid("delay: ends after 2199")
		}
	}
	key, digest := laterKey(&h)
	waiting, err := waitingEvents(tx, key)
	if err != nil {
		return nil, err
	}
	l := laterRow{digest: digest, stream: o.stream, event: o.event}
	same := slices.IndexFunc(waiting, func(w waitingEvent) bool { return w.timer.Due == o.at })
	// A run's own rules decide about the ids of its events.
	plainID := !o.idPerTime && tx.Feature() >= feature.DelayedRepeats && tx.Beside(ops.AdvanceRun) == nil
	switch {
	case len(waiting) == 0 && plainID:
		switch first, err := tx.Duplicate(l.target(), &h, o.event); {
		case first != 0 && o.at <= tx.Now():
			return appendsLater(o.at, true), nil
		case first != 0 || event.CodeOf(err) == event.CodeIDConflict:
			return nil, reusedID(&h, "has been appended")
		case err != nil:
			return nil, err
		}
	case len(waiting) == 0:
	case same < 0 && plainID:
		return nil, reusedID(&h, "waits to be appended at "+formatTime(waiting[0].timer.Due))
	case same >= 0 && waiting[same].digest == digest && waiting[same].stream == string(o.stream):
		return appendsLater(o.at, true), nil
	case same >= 0 || !o.idPerTime || waiting[0].target != l.target():
		due := waiting[max(same, 0)].timer.Due
		return nil, event.Errorf(event.CodeIDConflict, "another event with source %q and id %q waits to be appended at %s", h.Source, h.ID, formatTime(due))
	case len(waiting) >= maxTimesPerID:
		return nil, event.Errorf(event.CodeQuotaExceeded, "%d events with source %q and id %q wait to be appended, the most there may be: use another id", len(waiting), h.Source, h.ID)
	}
	if o.idPerTime {
		key = timedKey(key, o.at)
	}
	t := m.timers.Set(tx, m, o.at, key)
	l.at, l.timer = t.Due, t.Number
	tx.Put(key, l.append(nil))
	return appendsLater(o.at, false), nil
}

// reusedID refuses a delayed event that would be dropped when it is due. state says where the other event is.
func reusedID(h *event.Header, state string) error {
	return event.Errorf(event.CodeIDConflict,
		"an event with source %q and id %q %s: use another id, or set id_per_time to make an event for each due time", h.Source, h.ID, state)
}

// appendsLater is an edri.v1.OpResult with appends_later.
func appendsLater(at int64, duplicate bool) []byte {
	body := wire.AppendUint(nil, 1, uint64(at))
	return wire.AppendMessage(nil, 33, wire.AppendUint(body, 2, flag(duplicate)))
}

// cancelLater executes cancel_later.
func (m *Machine) cancelLater(tx *core.Tx, o cancelOp) ([]byte, error) {
	key, err := laterKeyOf(o.source, o.id)
	if err != nil {
		return nil, fmt.Errorf("%w: cancel: %v", core.ErrUndecodable, err)
	}
	waiting, err := waitingEvents(tx, key)
	if err != nil {
		return nil, err
	}
	if len(waiting) == 0 && !o.missingOK {
		return nil, event.Errorf(event.CodeNotFound, "no event with source %q and id %q waits to be appended", o.source, o.id)
	}
	if len(waiting) > 0 && !tx.Granted().Allows(core.Append, core.Streams, waiting[0].target) {
		return nil, event.Errorf(event.CodeCheckFailed, "the event with source %q and id %q has changed since the rights were checked", o.source, o.id)
	}
	for _, w := range waiting {
		m.timers.Cancel(tx, w.timer)
		tx.Delete(w.key)
	}
	return nil, nil
}

// Fire implements timers.Owner: an event is to be appended.
func (m *Machine) Fire(tx *core.Tx, _ timers.Timer, key []byte) error {
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	l, err := parseLater(append([]byte(nil), row...))
	if err != nil {
		return err
	}
	tx.Delete(key)
	if isTimedKey(key) {
		if l.event, err = l.withTimedID(); err != nil {
			return err
		}
	}
	position, revision, err := tx.Append(string(l.stream), event.ExpectAny, l.event)
	if err == nil && revision == 0 && !isTimedKey(key) && tx.Feature() >= feature.DelayedDuplicates {
		err = event.Errorf(event.CodeExists, "the event is a duplicate of position %d: give each delayed event a new id", position)
	}
	var refused *event.Error
	if !errors.As(err, &refused) {
		return err
	}
	h, err := event.ScanHeader(l.event)
	if err != nil {
		return err
	}
	var data jsonwrite.Object
	data.String("source", string(h.Source)).String("id", string(h.ID)).String("stream", string(l.stream)).String("reason", refused.Error())
	return appendOwn(tx, StreamDelayed, TypeAppendFailed, fmt.Sprintf("delayed/%d", l.timer), data.Done())
}
