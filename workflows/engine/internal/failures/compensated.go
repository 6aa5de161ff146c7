package failures

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A run that starts with the same cause and input as an earlier run gets the same effect ids. If the earlier run has
// executed its compensations, a bank would ignore the new charge as a duplicate, although it has refunded the first
// charge. New effect ids would be unsafe too, because the compensation may not have refunded the charge. So a person
// must check the run.

// CompensatedWarning is returned to a caller whose new run has the same effect ids as an earlier run that has executed
// compensations.
const CompensatedWarning = "an earlier run with this cause and input has compensated. The new run has the same effect ids, " +
	"so a service may drop work that was undone. Check its result, and give new work a new cause"

// CompensatedKey returns a row key for r's effect ids (r.Key). The row names the last run that used these ids and then
// executed compensations.
func CompensatedKey(r *rows.Run) []byte { return rows.NameKey(rows.KindCompensated, r.Key[:]) }

// NoteCompensated remembers that an ending run has executed compensations, if its last event says so. A later run with
// the same effect ids (r.Key) then gets a warning.
func NoteCompensated(tx *core.Tx, r *rows.Run, s rows.Status, data []byte) {
	if s != rows.StatusFailed && s != rows.StatusCanceled || r.Key.IsZero() || tx.Feature() < feature.KeepFailures {
		return
	}
	if string(jsonread.Member(data, "compensated").Raw) == "true" {
		r.Marks |= rows.MarkCompensated
		tx.Put(CompensatedKey(r), binary.BigEndian.AppendUint64(nil, r.Number))
	}
}

// CheckCompensated checks whether an earlier run with the same effect ids has executed compensations. If so, it adds a
// warning to the new run's list of unfinished work, so that a person checks the run.
func CheckCompensated(tx *core.Tx, r *rows.Run) error {
	earlier, err := rows.ReadNumber(tx, CompensatedKey(r))
	if earlier != 0 {
		PutUnfinished(tx, r, rows.UnfinishedWork{{Kind: unfinished.CauseCompensated, Count: 1}})
	}
	return err
}

// ForgetCompensated deletes the row that NoteCompensated wrote for r, unless a later run has replaced it.
func ForgetCompensated(tx *core.Tx, r *rows.Run) error {
	if !r.Marked(rows.MarkCompensated) {
		return nil
	}
	last, err := rows.ReadNumber(tx, CompensatedKey(r))
	if last == r.Number {
		tx.Delete(CompensatedKey(r))
	}
	return err
}
