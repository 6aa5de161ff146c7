package requests

import (
	"crypto/sha256"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// A request may have an idempotency key. The router then keeps the key and the request's outcome for as long as the
// caller asked (routerop.Once.Keep), and at least until one hour after the deadline.

// keptUntil returns the time until which the outcome of a request is kept.
func keptUntil(o *routerop.Send, now, deadline int64) int64 {
	until := deadline + int64(OutcomeKept)
	if o.Once != nil {
		until = max(until, now+o.Once.Keep)
	}
	return until
}

// setDigest computes a digest of the request's content if the caller gave none. Two requests with the same idempotency
// key must have the same digest. The digest leaves out id, source and time, which differ if another program repeats the
// request.
func setDigest(o *routerop.Send) error {
	if len(o.Once.Digest) > 0 || o.Once.Forwarded {
		return nil
	}
	h, err := event.ScanHeader(o.Event)
	if err != nil {
		return fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	var b []byte
	for _, part := range [][]byte{h.Type, o.Stream, h.Subject, h.Data} {
		b = wire.AppendText(b, part)
	}
	sum := sha256.Sum256(b)
	o.Once.Digest = sum[:16]
	return nil
}

// sendOnce executes send_request with an idempotency key.
func (m *Machine) sendOnce(tx *core.Tx, o routerop.Send) ([]byte, error) {
	if err := setDigest(&o); err != nil {
		return nil, err
	}
	first, used, err := m.reserveKey(tx, o.Once)
	if err != nil {
		return nil, err
	}
	if used && o.Once.Forwarded && first == 0 {
		return nil, event.Errorf(event.CodeNoResponder, "the request was withdrawn from this cluster")
	}
	if used {
		position, err := m.sendRepeated(tx, o, first)
		tx.Excuse()
		return sent(position, true, true), err
	}
	position, duplicate, err := m.sendKeyed(tx, o)
	if err != nil {
		return nil, err
	}
	now := max(tx.Now(), 0)
	m.storeKey(tx, o.Once, position, keptUntil(&o, now, now+o.Timeout))
	return sent(position, duplicate, false), nil
}

// SentBefore finds the request that first used an idempotency key; see router.SentBefore.
func SentBefore(v *core.View, principal string, send []byte) (event.Position, error) {
	o, err := routerop.DecodeSend(send)
	if err != nil || o.Once == nil {
		return 0, err
	}
	row, err := v.Get(rows.Table, usedKey(o.Once, principal))
	if row == nil || err != nil {
		return 0, err
	}
	if err := setDigest(&o); err != nil {
		return 0, err
	}
	return firstUse(o.Once, row)
}
