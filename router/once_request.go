package router

import (
	"crypto/sha256"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// A request may have an idempotency key. The router then keeps the key and the request's outcome for as long as the
// caller asked (onceOp.keep), and at least until one hour after the deadline.

// setOnce decodes a field that holds an edri.v1.Once.
func setOnce(f *wire.Fields, dst **onceOp) {
	var b []byte
	f.SetBytes(&b)
	if f.Err() == nil {
		o, err := decodeOnce(b)
		*dst = &o
		f.Fail(err)
	}
}

func levelOfSend(o sendOp) uint32 {
	switch {
	case o.origin != "":
		return feature.ForwardedRequests
	case o.once != nil:
		return feature.IdempotencyKeys
	}
	return feature.First
}

// keptUntil returns the time until which the outcome of a request is kept.
func keptUntil(o *sendOp, now, deadline int64) int64 {
	until := deadline + int64(outcomeKept)
	if o.once != nil {
		until = max(until, now+o.once.keep)
	}
	return until
}

// setDigest computes a digest of the request's content if the caller gave none. Two requests with the same idempotency
// key must have the same digest. The digest leaves out id, source and time, which differ if another program repeats the
// request.
func setDigest(o *sendOp) error {
	if len(o.once.digest) > 0 || o.once.forwarded {
		return nil
	}
	h, err := event.ScanHeader(o.event)
	if err != nil {
		return fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	var b []byte
	for _, part := range [][]byte{h.Type, o.stream, h.Subject, h.Data} {
		b = wire.AppendText(b, part)
	}
	sum := sha256.Sum256(b)
	o.once.digest = sum[:16]
	return nil
}

// sendOnce executes send_request with an idempotency key.
func (m *requestMachine) sendOnce(tx *core.Tx, o sendOp) ([]byte, error) {
	if err := setDigest(&o); err != nil {
		return nil, err
	}
	first, used, err := m.reserveKey(tx, o.once)
	if err != nil {
		return nil, err
	}
	if used && o.once.forwarded && first == 0 {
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
	m.storeKey(tx, o.once, position, keptUntil(&o, now, now+o.timeout))
	return sent(position, duplicate, false), nil
}

// SentBefore checks whether a principal has already used the idempotency key of a request, which is given as an encoded
// edri.v1.SendRequest. It returns the position of the earlier request, or 0 if there is none.
func SentBefore(v *core.View, principal string, send []byte) (event.Position, error) {
	return sentBefore(v, principal, send)
}

// sentBefore finds the request that first used an idempotency key; see router.SentBefore.
func sentBefore(v *core.View, principal string, send []byte) (event.Position, error) {
	o, err := decodeSend(send)
	if err != nil || o.once == nil {
		return 0, err
	}
	row, err := v.Get(machineName, usedKey(o.once, principal))
	if row == nil || err != nil {
		return 0, err
	}
	if err := setDigest(&o); err != nil {
		return 0, err
	}
	return firstUse(o.once, row)
}
