package requests

import (
	"crypto/sha256"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// maxUsed is the maximum number of stored idempotency keys.
const maxUsed = 10_000_000

// usedKey returns the row key for an idempotency key. It is a hash, so its length is fixed. All nodes count as one
// principal, because a browser may retry at the gateway of another node.
func usedKey(o *routerop.Once, principal string) []byte {
	const nodes = "node/"
	switch {
	case o.Forwarded:
		principal = forwardedKeys
	case strings.HasPrefix(principal, nodes):
		principal = nodes
	}
	sum := sha256.Sum256(wire.AppendText(wire.AppendText(nil, principal), o.Key))
	return append([]byte{rows.KindUsed}, sum[:16]...)
}

// firstUse parses the row of an idempotency key, and returns the position of the commit that first used the key. It
// fails if that commit had different content, judging by its digest.
func firstUse(o *routerop.Once, row []byte) (event.Position, error) {
	u, err := rows.ParseUsed(row)
	if err != nil {
		return 0, err
	}
	if string(u.Digest) != string(o.Digest) {
		e := event.Errorf(event.CodeIDConflict, "idempotency key %q was used for other data, at position %d", o.Key, u.First)
		e.Position = u.First
		return 0, e
	}
	return u.First, nil
}

// reserveKey returns the position of the commit that first used an idempotency key. If the key is new, the second
// result is false, and the key counts against maxUsed. The caller must then store it with storeKey.
func (m *Machine) reserveKey(tx *core.Tx, o *routerop.Once) (first event.Position, used bool, err error) {
	row, err := tx.Get(usedKey(o, tx.Principal()))
	if err != nil {
		return 0, false, err
	}
	if row == nil {
		return 0, false, rows.AddToCounter(tx, rows.UsedCountKey, "idempotency keys", +1, m.MaxUsed)
	}
	first, err = firstUse(o, row)
	return first, true, err
}

// storeKey stores a new idempotency key with the position of its commit, and sets the timer that deletes it.
func (m *Machine) storeKey(tx *core.Tx, o *routerop.Once, first event.Position, until int64) {
	key := usedKey(o, tx.Principal())
	tx.Put(key, rows.Used{First: first, Digest: o.Digest}.Append(nil))
	m.timers.Set(tx, m.owner, until, append([]byte{rows.TimerUsed}, key[1:]...))
}

// endUse deletes an expired idempotency key.
func endUse(tx *core.Tx, sum []byte) error {
	tx.Delete(append([]byte{rows.KindUsed}, sum...))
	return rows.AddToCounter(tx, rows.UsedCountKey, "idempotency keys", -1, maxUsed)
}

// Once fails if the idempotency key was used before, so that the commit's later operations are not
// repeated.
func (m *Machine) Once(tx *core.Tx, o routerop.Once) ([]byte, error) {
	first, used, err := m.reserveKey(tx, &o)
	if !used || err != nil {
		return nil, err
	}
	e := event.Errorf(event.CodeExists, "idempotency key %q was used before, at position %d", o.Key, first)
	e.Position = first
	return nil, e
}

// FinishOnce stores the idempotency key after the operations that it guards have succeeded.
func (m *Machine) FinishOnce(tx *core.Tx, o routerop.Once, first event.Position) error {
	m.storeKey(tx, &o, first, max(tx.Now(), 0)+o.Keep)
	return nil
}
