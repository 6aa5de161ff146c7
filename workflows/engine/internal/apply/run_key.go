package apply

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
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Workers derive the ids of a run's calls from the run's key (see package ids). They read the key from the first event
// of the history, or from the event of the last reset.

// giveKey gives a new run its key.
func giveKey(tx *core.Tx, r *rows.Run, o *runop.Start, from origin) error {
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
	r.Key = ids.RunKey(cluster, cause, o.Type, o.Input)
	if len(r.Correlation) == 0 && from.before == nil && bytes.HasPrefix(r.ID, []byte(ids.DefaultRunPrefix)) {
		// The correlation affects the ids of the deliveries of the run's events, so use the key instead of the
		// generated run id.
		r.Correlation = []byte(r.Key.String())
	}
	return failures.CheckCompensated(tx, r)
}

// giveFreshKey gives a run a unique key. The key is derived from the run's number, which is never reused.
func giveFreshKey(tx *core.Tx, r *rows.Run) error {
	cluster, err := tx.Cluster()
	r.Key = ids.Fresh(cluster, tx.Epoch(), r.Number)
	return err
}

// causeOf returns the cause of a start, from which the run's key is derived. It is empty if the start has no cause.
func causeOf(o *runop.Start, from origin) []byte {
	if from.before != nil {
		return []byte(ids.ContinuedCause(from.before.PassedKey()))
	}
	if maker := cmp.Or(from.parent, from.sender); maker != nil && len(o.Cause) == 0 {
		return []byte(ids.CountedCause(maker.PassedKey(), from.seq, o.ID))
	}
	return o.Cause
}

// seedOf returns the seed of a new run's random numbers.
func seedOf(r *rows.Run) uint64 {
	if r.Key.IsZero() {
		return mix(r.Number, uint64(r.Started))
	}
	return binary.BigEndian.Uint64(r.Key[:])
}

// passKey gives a key to the run that takes over from r, and says so in the data of the reset's event.
// A retry keeps the key, and a reset makes a fresh one.
func passKey(tx *core.Tx, r, next *rows.Run, retry bool, data *jsonwrite.Object) error {
	switch {
	case tx.Feature() < feature.RunKeys:
	case retry:
		next.Key = r.PassedKey()
		if r.Key.IsZero() {
			next.SetRules(replayrules.AllInputs) // The first steps may already have started with counted ids.
		}
		data.JSON("retry", []byte("true"))
	default:
		if err := giveFreshKey(tx, next); err != nil {
			return err
		}
		data.String("key", next.Key.String())
	}
	return nil
}

// takeRules stores the replay rules that a run's first advance names.
func takeRules(r *rows.Run, rules uint32) error {
	if rules == replayrules.HashedIDs && !r.Undecided() && !r.Marked(rows.MarkHashed) {
		return event.Errorf(event.CodeRevisionConflict, "run %s has counted ids: an older worker may have begun it", r.Name())
	}
	if rules >= replayrules.AllInputs {
		r.SetRules(rules)
	}
	return nil
}

// callsAttribute encodes the call hashes of a record as an event attribute. It returns nil if the record has none.
func callsAttribute(o *runop.Record) []byte {
	if len(o.Calls) == 0 {
		return nil
	}
	return history.AppendTextAttribute(make([]byte, 0, len(o.Calls)+32), ids.CallsAttribute, o.Calls)
}
