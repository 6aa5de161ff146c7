package cron

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// batchKey returns the key of a new trigger or backfill, and the zero key below feature.EventIDs.
func batchKey(tx *core.Tx, batch uint64) (ids.Hash, error) {
	if tx.Feature() < feature.EventIDs {
		return ids.Hash{}, nil
	}
	cluster, err := tx.Cluster()
	return ids.Fresh(cluster, tx.Epoch(), batch), err
}

// appendKey ends a row with a batch's key, if it has one.
func appendKey(dst []byte, key ids.Hash) []byte {
	if key.IsZero() {
		return dst
	}
	return append(dst, key[:]...)
}

func readKey(r *wire.Row) (key ids.Hash) {
	rest := r.Rest()
	if len(rest) != 0 && len(rest) != len(key) {
		r.Fail()
	}
	copy(key[:], rest)
	return key
}

// identify gives a fire its hash, and the number of its event. Triggers and backfills from before
// feature.EventIDs keep their ids.
func (f *fire) identify(tx *core.Tx, s *schedule) error {
	if tx.Feature() < feature.EventIDs || !f.hash.IsZero() || f.kind != kindScheduled && f.key.IsZero() {
		return nil
	}
	cluster, err := tx.Cluster()
	if err != nil {
		return err
	}
	f.hash = ids.Fire(cluster, s.name, f.nominal, f.key)
	switch a := s.spec.action.(type) {
	case *appendAction:
		f.number = a.numberOf(cluster, f.hash)
	case *requestAction:
		f.number = a.numberOf(cluster, f.hash)
	}
	return nil
}

// numberOf returns the number that begins the id of a fire's event.
func (t *template) numberOf(cluster event.Epoch, fire ids.Hash) uint64 {
	e, _ := t.parse() // the action reports the error
	return ids.FireEvent(cluster, fire, t.stream, e.Fingerprint().Content)
}

// namer is a Requests that can make a request known to linked clusters.
type namer interface {
	NameIn(tx *core.Tx, request event.Position, hash ids.Hash) error
}

// nameRequest lets linked clusters answer a scheduled request only once. A restored cluster may fire again
// long after they have forgotten the outcome of a plain request.
func (m *Machine) nameRequest(tx *core.Tx, f fire, request event.Position) error {
	n, ok := m.requests.(namer)
	if !ok || f.hash.IsZero() {
		return nil
	}
	return n.NameIn(tx, request, ids.Sum("call of a fire", event.Epoch{}, f.hash[:], ids.Number(f.number)))
}
