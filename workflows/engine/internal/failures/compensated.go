package failures

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A start with the cause and the input of an earlier run gets that run's key, and so its effect ids. If the
// earlier run has compensated, a bank drops the new charge although it has refunded the first. Another key would
// be wrong too, since the compensation may have left the charge alone. So a person must look.

const CompensatedWarning = "an earlier run with this cause and input has compensated. The new run has the same effect ids, " +
	"so a service may drop work that was undone. Check its result, and give new work a new cause"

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
