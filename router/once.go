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

const (
	// maxUsed is how many idempotency keys are known at a time.
	maxUsed = 10_000_000

	maxDigestBytes = 64
	maxKeep        = 7 * 24 * time.Hour
	defaultKeep    = time.Hour
)

// onceOp is an edri.v1.Once.
type onceOp struct {
	key    []byte
	digest []byte
	keep   int64
	// forwarded: the key is of a request from another cluster. It has no digest.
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
	// Entries depend on this default: it never changes.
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

// usedRow is the row of an idempotency key:
//
//	version | uvarint position | digest
//
// It has one timer, by which it goes. Its key is made of the caller and the idempotency key.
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

// usedKey is the key of the row. It is short, however long the names are.
// All nodes share their keys, because a browser may retry at the gateway of another node.
func (o *onceOp) usedKey(principal string) []byte {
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

// firstUse returns where the commit stands that used a key first, by the row of the key.
func (o *onceOp) firstUse(row []byte) (event.Position, error) {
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

// claim returns where the commit stands that used a key first. If there is none, used is false, and the key
// counts from now on: the caller has to keep it.
func (m *Machine) claim(tx *core.Tx, o *onceOp) (first event.Position, used bool, err error) {
	row, err := tx.Get(o.usedKey(tx.Principal()))
	if err != nil {
		return 0, false, err
	}
	if row == nil {
		return 0, false, countRows(tx, usedCountKey, "idempotency keys", +1, m.maxUsed)
	}
	first, err = o.firstUse(row)
	return first, true, err
}

// keep has a claimed key stand for a commit until a time.
func (m *Machine) keep(tx *core.Tx, o *onceOp, first event.Position, until int64) {
	key := o.usedKey(tx.Principal())
	tx.Put(key, usedRow{first, o.digest}.append(nil))
	m.timers.Set(tx, m, until, append([]byte{timerUsed}, key[1:]...))
}

// endUse forgets a key.
func endUse(tx *core.Tx, sum []byte) error {
	tx.Delete(append([]byte{kindUsed}, sum...))
	return countRows(tx, usedCountKey, "idempotency keys", -1, maxUsed)
}

// once executes once, which guards the operations after it.
func (m *Machine) once(tx *core.Tx, o onceOp) ([]byte, error) {
	first, used, err := m.claim(tx, &o)
	if !used || err != nil {
		return nil, err
	}
	e := event.Errorf(event.CodeExists, "idempotency key %q was used before, at position %d", o.key, first)
	e.Position = first
	return nil, e
}

// passed is called when the operations after once took effect.
func (m *Machine) passed(tx *core.Tx, o onceOp, first event.Position) error {
	m.keep(tx, &o, first, max(tx.Now(), 0)+o.keep)
	return nil
}
