package engine

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/unfinished"
)

// A start with the cause and the input of an earlier run gets that run's key, and so its effect ids. If the
// earlier run has compensated, a bank drops the new charge although it has refunded the first. Another key would
// be wrong too, since the compensation may have left the charge alone. So a person must look.

const compensatedWarning = "an earlier run with this cause and input has compensated. The new run has the same effect ids, " +
	"so a service may drop work that was undone. Check its result, and give new work a new cause"

func compensatedKey(r *run) []byte { return nameKey(kindCompensated, r.key[:]) }

// noteCompensated remembers the key of a run if the data of its last event says that it has compensated.
func noteCompensated(tx *core.Tx, r *run, s status, data []byte) {
	if s != statusFailed && s != statusCanceled || r.key.IsZero() || tx.Feature() < feature.KeepFailures {
		return
	}
	if string(member(data, "compensated").raw) == "true" {
		r.marks |= markCompensated
		tx.Put(compensatedKey(r), binary.BigEndian.AppendUint64(nil, r.number))
	}
}

// checkCompensated gives a new run unfinished work if a run with its key has compensated.
func checkCompensated(tx *core.Tx, r *run) error {
	earlier, err := readNumber(tx, compensatedKey(r))
	if earlier != 0 {
		putUnfinished(tx, r, unfinishedWork{{Kind: unfinished.CauseCompensated, Count: 1}})
	}
	return err
}

func forgetCompensated(tx *core.Tx, r *run) error {
	if !r.marked(markCompensated) {
		return nil
	}
	last, err := readNumber(tx, compensatedKey(r))
	if last == r.number {
		tx.Delete(compensatedKey(r))
	}
	return err
}
