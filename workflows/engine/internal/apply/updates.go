package apply

import (
	"cmp"
	"crypto/sha256"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// inputHashBytes is how much of an input's SHA-256 the row of an update keeps.
const inputHashBytes = 16

// update executes update_run. If the run or a predecessor has already received an update with this id, nothing changes.
func (x *execution) update(o runop.Update) ([]byte, error) {
	r, err := x.runs.find(o.Target)
	if err != nil {
		return nil, err
	}
	var object jsonwrite.Object
	data := object.Text("id", o.UpdateID).Text("name", o.Name).JSON("input", o.Input).Done()
	given := describeUpdate(x.tx, data)
	key := rows.UpdateKey(r.Number, o.UpdateID)
	if row, err := x.tx.Get(key); row != nil || err != nil {
		return changed(r), cmp.Or(err, checkRepeatedUpdate(x.tx, r.Number, &o, given.Hash))
	}
	if number, err := answeredBefore(x.tx, r, o.UpdateID); number != 0 || err != nil {
		return changed(&rows.Run{Number: number}), cmp.Or(err, checkRepeatedUpdate(x.tx, number, &o, given.Hash))
	}
	if r, err = x.runs.running(o.Target); err != nil {
		return nil, err
	}
	switch {
	case r.Updates >= limits.MaxUpdates:
		return nil, event.Errorf(event.CodeQuotaExceeded, "run %s has taken %d updates, the most there may be: let it continue as new", r.Name(), r.Updates)
	case r.Answers >= limits.MaxAnswerBytes:
		return nil, event.Errorf(event.CodeQuotaExceeded, "run %s keeps answers to updates of %d bytes, and takes no more from %d on: let it continue as new", r.Name(), r.Answers, limits.MaxAnswerBytes)
	}
	if err := deliverMail(x.tx, x.tx.Actor(), r, run.KindUpdate, data); err != nil {
		return nil, err
	}
	openUpdate(x.tx, r, o.UpdateID, given)
	return changed(r), nil
}

// describeUpdate returns the name and the input's hash of an update, given the data of its pending input.
func describeUpdate(tx *core.Tx, data []byte) (u rows.Update) {
	if tx.Feature() >= feature.UpdateNames {
		u.Name = jsonread.TextIn(data, "name")
	}
	if tx.Feature() >= feature.UpdateInputs {
		input := jsonread.Member(data, "input").Raw
		if len(input) == 0 {
			input = []byte("null")
		}
		hash := sha256.Sum256(input)
		u.Hash = string(hash[:inputHashBytes])
	}
	return u
}

// checkRepeatedUpdate applies the option same_name to an update whose id a run has already received. The update is a
// repeat only if its name and the hash of its input are those of the first update.
func checkRepeatedUpdate(tx *core.Tx, number uint64, o *runop.Update, hash string) error {
	row, err := tx.Get(rows.UpdateKey(number, o.UpdateID))
	if !o.SameName || row == nil || err != nil {
		return err
	}
	first, err := rows.ParseUpdate(row)
	switch {
	case err != nil:
		return err
	case first.Name != "" && first.Name != string(o.Name):
		return event.Errorf(event.CodeIDConflict, "update %s has the id %q, which belongs to the update %s: give each update its own id", o.Name, o.UpdateID, first.Name)
	case first.Hash != "" && first.Hash != hash:
		return event.Errorf(event.CodeIDConflict,
			"update %s has the id %q, which belongs to an update with other input: give each update its own id, or repeat the same input", o.Name, o.UpdateID)
	}
	return nil
}

// openUpdate records that an update is waiting for its answer. It takes the name and the hash from u.
func openUpdate(tx *core.Tx, r *rows.Run, id []byte, u rows.Update) {
	r.Dirty = true
	r.Set(rows.FlagUpdated, true)
	r.Updates++
	tx.Put(rows.UpdateKey(r.Number, id), (&rows.Update{Name: u.Name, Hash: u.Hash}).Append(nil))
}

// answerUpdate stores the answer to an update, unless the update is unknown or already has an answer.
func answerUpdate(tx *core.Tx, r *rows.Run, id []byte, o rows.Outcome) error {
	key := rows.UpdateKey(r.Number, id)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	u, err := rows.ParseUpdate(row)
	if err != nil || u.Done {
		return err
	}
	r.Dirty = true
	r.Answers += o.Size()
	tx.Put(key, (&rows.Update{Done: true, Name: u.Name, Hash: u.Hash, Outcome: o}).Append(nil))
	tx.Note(note.Update{Number: r.Number})
	return nil
}
