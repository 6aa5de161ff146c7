package router

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxUsed is the maximum number of stored idempotency keys.
const maxUsed = 10_000_000

const (
	maxDigestBytes = 64
	maxKeep        = 7 * 24 * time.Hour
	defaultKeep    = time.Hour
)

// onceOp is a decoded edri.v1.Once, which gives a commit or a request an idempotency key.
type onceOp struct {
	key    []byte
	digest []byte
	keep   int64
	// forwarded is true if the key belongs to a request from another cluster. Such a key is stored without a digest of
	// the request's content.
	forwarded bool
}

func decodeOnce(b []byte) (onceOp, error) {
	var o onceOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.key)
		case 2:
			f.SetBytes(&o.digest)
		case 3:
			f.SetInt64(&o.keep)
		default:
			f.Unknown()
		}
	}
	// This default must never change, because the results of log entries depend on it.
	if o.keep == 0 {
		o.keep = int64(defaultKeep)
	}
	return o, f.Err()
}

func checkOnce(o onceOp) error {
	switch keep := time.Duration(o.keep); {
	case keep < 0 || keep > maxKeep:
		return event.Errorf(event.CodeInvalid, "keep %v is not within 0 and %v", keep, maxKeep)
	case len(o.digest) > maxDigestBytes:
		return event.TooLarge("digest in bytes", int64(len(o.digest)), maxDigestBytes)
	}
	return event.CheckName("idempotency key", o.key)
}

// usedRow records that an idempotency key has been used. The stored layout is:
//
//	version | uvarint position | digest
//
// One timer deletes the row when it expires. The row's key is derived from the caller and the idempotency key.
type usedRow struct {
	first  event.Position
	digest []byte
}

func (u usedRow) append(dst []byte) []byte {
	return append(binary.AppendUvarint(append(dst, rowVersion), uint64(u.first)), u.digest...)
}

func parseUsed(row []byte) (usedRow, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	u := usedRow{first: event.Position(r.Uvarint())}
	u.digest = r.Rest()
	return u, r.Done(errRow, "idempotency key")
}

// usedKey returns the row key for an idempotency key. It is a hash, so its length is fixed. All nodes count as one
// principal, because a browser may retry at the gateway of another node.
func usedKey(o *onceOp, principal string) []byte {
	const nodes = "node/"
	switch {
	case o.forwarded:
		principal = forwardedKeys
	case strings.HasPrefix(principal, nodes):
		principal = nodes
	}
	sum := sha256.Sum256(wire.AppendText(wire.AppendText(nil, principal), o.key))
	return append([]byte{kindUsed}, sum[:16]...)
}

// firstUse parses the row of an idempotency key, and returns the position of the commit that first used the key. It
// fails if that commit had different content, judging by its digest.
func firstUse(o *onceOp, row []byte) (event.Position, error) {
	u, err := parseUsed(row)
	if err != nil {
		return 0, err
	}
	if string(u.digest) != string(o.digest) {
		e := event.Errorf(event.CodeIDConflict, "idempotency key %q was used for other data, at position %d", o.key, u.first)
		e.Position = u.first
		return 0, e
	}
	return u.first, nil
}

// reserveKey returns the position of the commit that first used an idempotency key. If the key is new, the second
// result is false, and the key counts against maxUsed. The caller must then store it with storeKey.
func (m *requestMachine) reserveKey(tx *core.Tx, o *onceOp) (first event.Position, used bool, err error) {
	row, err := tx.Get(usedKey(o, tx.Principal()))
	if err != nil {
		return 0, false, err
	}
	if row == nil {
		return 0, false, countRows(tx, usedCountKey, "idempotency keys", +1, m.maxUsed)
	}
	first, err = firstUse(o, row)
	return first, true, err
}

// storeKey stores a new idempotency key with the position of its commit, and sets the timer that deletes it.
func (m *requestMachine) storeKey(tx *core.Tx, o *onceOp, first event.Position, until int64) {
	key := usedKey(o, tx.Principal())
	tx.Put(key, usedRow{first, o.digest}.append(nil))
	m.timers.Set(tx, m.owner, until, append([]byte{timerUsed}, key[1:]...))
}

// endUse deletes an expired idempotency key.
func endUse(tx *core.Tx, sum []byte) error {
	tx.Delete(append([]byte{kindUsed}, sum...))
	return countRows(tx, usedCountKey, "idempotency keys", -1, maxUsed)
}

// The operation "once" fails if the idempotency key was used before, so that the commit's later operations are not
// repeated.
func (m *requestMachine) once(tx *core.Tx, o onceOp) ([]byte, error) {
	first, used, err := m.reserveKey(tx, &o)
	if !used || err != nil {
		return nil, err
	}
	e := event.Errorf(event.CodeExists, "idempotency key %q was used before, at position %d", o.key, first)
	e.Position = first
	return nil, e
}

// finishOnce stores the idempotency key after the operations that it guards have succeeded.
func (m *requestMachine) finishOnce(tx *core.Tx, o onceOp, first event.Position) error {
	m.storeKey(tx, &o, first, max(tx.Now(), 0)+o.keep)
	return nil
}
