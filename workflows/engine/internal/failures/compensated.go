package failures

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A start with the same cause and input as an earlier run gets the same key, and so the same effect ids. If the earlier
// run has compensated, a bank would ignore the new charge as a duplicate, although it has refunded the first charge. A
// new key would be unsafe too, because the compensation may not have refunded it. So a person must check the run.

// CompensatedWarning is returned to a caller whose new run has the key of a run that has compensated.
const CompensatedWarning = "an earlier run with this cause and input has compensated. The new run has the same effect ids, " +
	"so a service may drop work that was undone. Check its result, and give new work a new cause"

// CompensatedKey returns the key of the row that names the last run that has compensated under r.Key.
func CompensatedKey(r *rows.Run) []byte { return rows.NameKey(rows.KindCompensated, r.Key[:]) }

// NoteCompensated remembers the key of a run if the data of its last event says that it has compensated.
func NoteCompensated(tx *core.Tx, r *rows.Run, s rows.Status, data []byte) {
	if s != rows.StatusFailed && s != rows.StatusCanceled || r.Key.IsZero() || tx.Feature() < feature.KeepFailures {
		return
	}
	if string(jsonread.Member(data, "compensated").Raw) == "true" {
		r.Marks |= rows.MarkCompensated
		tx.Put(CompensatedKey(r), binary.BigEndian.AppendUint64(nil, r.Number))
	}
}

// CheckCompensated gives a new run unfinished work if a run with its key has compensated.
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
