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

// Each run has a key, which is a hash. Workers derive the run's effect ids from this key (see package ids). They read
// the key from the first event of the history, or from the event of the last reset.

// giveKey sets r.Key for a new run. The key is the hash from which a run's effect ids are derived.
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
		// The correlation id affects the effect ids that handlers get for the run's events. So use r.Key as the
		// correlation id, instead of the generated run id.
		r.Correlation = []byte(r.Key.String())
	}
	return failures.CheckCompensated(tx, r)
}

// giveFreshKey sets r.Key to a unique hash, so that the run gets new effect ids. The hash is derived from the run's
// number, which is never reused.
func giveFreshKey(tx *core.Tx, r *rows.Run) error {
	cluster, err := tx.Cluster()
	r.Key = ids.Fresh(cluster, tx.Epoch(), r.Number)
	return err
}

// causeOf returns the cause of a start: a string that says why the run starts, and from which its effect ids are
// derived. The result is empty if the start has no cause.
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

// passKey sets the Key of the run that replaces r. The key is the hash from which a run's effect ids are derived. A
// retry keeps the key, and a reset makes a new key. passKey also adds this choice to the data of the reset event.
func passKey(tx *core.Tx, r, next *rows.Run, retry bool, data *jsonwrite.Object) error {
	switch {
	case tx.Feature() < feature.RunKeys:
	case retry:
		next.Key = r.PassedKey()
		if r.Key.IsZero() {
			// The first steps may already have started with effect ids that are made from sequence numbers.
			next.SetRules(replayrules.AllInputs)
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

// takeRules stores which version of the replay algorithm a run uses. The worker names that version in its first commit
// for the run.
func takeRules(r *rows.Run, rules uint32) error {
	if rules >= replayrules.HashedIDs && !r.Undecided() && !r.Marked(rows.MarkHashed) {
		return event.Errorf(event.CodeRevisionConflict, "run %s has counted ids: an older worker may have begun it", r.Name())
	}
	if rules != 0 && r.Rules() != 0 && r.Marked(rows.MarkRules7) != (rules == replayrules.Defaults07) {
		return event.Errorf(event.CodeRevisionConflict, "run %s has the replay rules %d, and not %d: another worker has begun it", r.Name(), r.Rules(), rules)
	}
	if rules >= replayrules.AllInputs {
		r.SetRules(rules)
	}
	return nil
}

// callsAttribute encodes o.Calls as an event attribute, or returns nil if o.Calls is empty. o.Calls holds the hashes
// that identify steps and other calls of the workflow's code.
func callsAttribute(o *runop.Record) []byte {
	if len(o.Calls) == 0 {
		return nil
	}
	return history.AppendTextAttribute(make([]byte, 0, len(o.Calls)+32), ids.CallsAttribute, o.Calls)
}

// setRules gives replay rules to those of the runs that have none yet.
func (x *execution) setRules(o runop.SetRules) ([]byte, error) {
	for _, number := range o.Runs {
		r, err := x.runs.Run(number)
		if err != nil {
			return nil, err
		}
		if r != nil && r.Undecided() {
			r.SetRules(o.Rules)
		}
	}
	return nil, nil
}
