package router

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// dismissedType is the type of the event that says which dead letters were dismissed, and why.
const dismissedType = "edri.deadletter.dismissed"

// dismissOp is a decoded edri.v1.Dismiss, with which an operator deletes dead letters.
type dismissOp struct {
	name      []byte
	positions []event.Position // An empty list means all dead letters.
	reason    []byte
}

func decodeDismiss(b []byte) (dismissOp, error) {
	var o dismissOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.name)
		case 2:
			addDead(&f, "positions to dismiss", &o.positions)
		case 3:
			f.SetBytes(&o.reason)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkDismiss(o dismissOp) error { return checkSkipReason(o.name, o.reason) }

// checkSkipReason validates the subscription name and the reason that an operator must give to dismiss or skip events.
func checkSkipReason(name, reason []byte) error {
	switch {
	case len(bytes.TrimSpace(reason)) == 0:
		return event.Errorf(event.CodeInvalid, "reason: is missing; it says why nobody has to handle the events")
	case len(reason) > maxReasonBytes:
		return event.TooLarge("reason in bytes", int64(len(reason)), maxReasonBytes)
	case !utf8.Valid(reason):
		return event.Errorf(event.CodeInvalid, "reason: is not UTF-8")
	}
	return checkName(name)
}

// dismiss deletes dead letters permanently, and appends an event with the reason. Events that were held back behind
// them can then be delivered.
func (m *deliveryMachine) dismiss(tx *core.Tx, o dismissOp) ([]byte, error) {
	s, err := mustSubscription(tx, o.name)
	if err != nil {
		return nil, err
	}
	config, err := appliedConfig(o.name, s.config)
	if err != nil {
		return nil, err
	}
	positions, err := redrivable(tx, s.id, math.MaxUint64-1, o.positions)
	if err != nil || len(positions) == 0 {
		return dismissed(0), err
	}
	for _, p := range positions {
		deleteDead(tx, s.id, p)
		key, err := takeBarrier(tx, s.generation, p)
		if err != nil {
			return nil, err
		}
		if key != 0 {
			tx.Note(noteDismissed{s.generation, p})
		}
	}
	if err := announce(tx, &config, dismissedType, dismissedData(config.Name, positions, o.reason)); err != nil {
		return nil, fmt.Errorf("append what was dismissed: %w", err)
	}
	return dismissed(len(positions)), nil
}

// dismissedData returns the JSON data of the report that an operator has dismissed or skipped events. The JSON is
// written by hand, so that all nodes produce the same bytes.
func dismissedData(name string, positions []event.Position, reason []byte) []byte {
	b := event.AppendQuoted([]byte(`{"subscription":`), name)
	b = append(b, `,"positions":[`...)
	for i, p := range positions {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(strconv.AppendUint(append(b, '"'), uint64(p), 10), '"')
	}
	return append(event.AppendQuoted(append(b, `],"reason":`...), string(reason)), '}')
}

func dismissed(count int) []byte {
	return wire.AppendMessage(nil, 9, wire.AppendUint(nil, 1, uint64(count)))
}
