package engine

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// Workers make the ids of a run's calls from the run's key (package ids). They read it in the
// history: in the first event, or in that of the last reset.

// giveKey gives a new run its key.
func giveKey(tx *core.Tx, r *run, o *startOp, from origin) error {
	if tx.Feature() < feature.RunKeys {
		return nil
	}
	cause := causeOf(o, from)
	if len(cause) == 0 {
		return giveFreshKey(tx, r)
	}
	cluster, err := tx.Cluster()
	if err != nil {
		return err
	}
	r.key = ids.RunKey(cluster, cause, o.typ, o.input)
	if len(r.correlation) == 0 && from.before == nil && bytes.HasPrefix(r.id, []byte(ids.DefaultRunPrefix)) {
		// The correlation is in the run's events, and so in the ids of their deliveries.
		r.correlation = []byte(r.key.String())
	}
	return checkCompensated(tx, r)
}

// giveFreshKey uses the run's number, which is a new incarnation.
func giveFreshKey(tx *core.Tx, r *run) error {
	cluster, err := tx.Cluster()
	r.key = ids.Fresh(cluster, tx.Epoch(), r.number)
	return err
}

// causeOf returns the cause of a start; empty: it has none.
func causeOf(o *startOp, from origin) []byte {
	if from.before != nil {
		return []byte(ids.ContinuedCause(from.before.passedKey()))
	}
	if maker := cmp.Or(from.parent, from.sender); maker != nil && len(o.cause) == 0 {
		return []byte(ids.CountedCause(maker.passedKey(), from.seq, o.id))
	}
	return o.cause
}

// passedKey returns the key that a run passes on to other runs.
func (r *run) passedKey() ids.Hash {
	if r.key.IsZero() {
		return ids.KeylessRun(r.number, r.started)
	}
	return r.key
}

// seedOf returns the seed of a new run's random numbers.
func seedOf(r *run) uint64 {
	if r.key.IsZero() {
		return mix(r.number, uint64(r.started))
	}
	return binary.BigEndian.Uint64(r.key[:])
}

// passKey gives a key to the run that takes over from r, and says so in the data of the reset's event.
// A retry keeps the key, and a reset makes a fresh one.
func passKey(tx *core.Tx, r, next *run, retry bool, data *jsonwrite.Object) error {
	switch {
	case tx.Feature() < feature.RunKeys:
	case retry:
		next.key = r.passedKey()
		if r.key.IsZero() {
			next.setRules(replayrules.AllInputs) // its first steps may have begun, with counted ids
		}
		data.JSON("retry", []byte("true"))
	default:
		if err := giveFreshKey(tx, next); err != nil {
			return err
		}
		data.String("key", next.key.String())
	}
	return nil
}

// undecided reports whether the run's first worker decides between hashed and counted ids.
func (r *run) undecided() bool { return !r.key.IsZero() && r.rules() == 0 }

// setRules sets the rules of a run that has none yet.
func (r *run) setRules(rules uint32) {
	if r.rules() != 0 {
		return
	}
	r.dirty = true
	switch rules {
	case replayrules.EachInput:
		r.marks |= markRules1
	case replayrules.AllInputs:
		r.marks |= markRules2
	case replayrules.HashedIDs:
		r.marks |= markRules2 | markHashed
	}
}

// takeRules takes the rules of a run's first advance.
func takeRules(r *run, rules uint32) error {
	if rules == replayrules.HashedIDs && !r.undecided() && !r.marked(markHashed) {
		return event.Errorf(event.CodeRevisionConflict, "run %s has counted ids: an older worker may have begun it", r.name())
	}
	if rules >= replayrules.AllInputs {
		r.setRules(rules)
	}
	return nil
}

// callsAttribute returns the encoded attribute with the hashes that a record brings; nil: it brings none.
func callsAttribute(o *record) []byte {
	if len(o.calls) == 0 {
		return nil
	}
	return appendTextAttribute(make([]byte, 0, len(o.calls)+32), ids.CallsAttribute, o.calls)
}
