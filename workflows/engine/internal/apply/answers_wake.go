package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// A run executes new code only when it gets an input. If it only waits for an event, it would keep its old match, and miss
// an event that only the new code waits for. So an answer about that wait gives the run an input that its code does not see.

// wakeBatch is how many waits one timer looks at.
const wakeBatch = 500

// answerWaker stores the answers about changed calls, and wakes the runs that wait for them.
type answerWaker struct {
	tx     *core.Tx
	runs   *runCache
	timers *runtimers.Timers
}

func (x *execution) answerWaker() answerWaker { return answerWaker{x.tx, &x.runs, &x.timers} }

// wakeLater sets the timer that wakes a workflow's runs that wait for an event type. It begins at a key of the waits' index.
func (aw answerWaker) wakeLater(workflow, typ, from []byte) {
	payload := wire.AppendText(wire.AppendText(wire.AppendText([]byte{runtimers.Wake}, workflow), typ), from)
	aw.timers.SetPayload(rows.Now(aw.tx), payload)
}

// wakeAnswered wakes a workflow's runs that wait for events of the type that an answer names.
func (aw answerWaker) wakeAnswered(workflow, name []byte) error {
	if aw.tx.Feature() < feature.AnswersWakeRuns {
		return nil
	}
	prefix := waits.TypePrefix(name)
	keys, err := rows.KeysIn(aw.tx, prefix, rows.PrefixEnd(prefix), 1)
	if len(keys) > 0 {
		aw.wakeLater(workflow, name, keys[0])
	}
	return err
}

// wake is called when the timer of wakeLater fires.
func (aw answerWaker) wake(payload []byte) error {
	b := wire.ReadRow(payload)
	workflow, typ, from := b.Text(), b.Text(), b.Text()
	if err := b.Done(rows.ErrCorrupt, "timer that wakes runs"); err != nil {
		return err
	}
	keys, err := rows.KeysIn(aw.tx, from, rows.PrefixEnd(waits.TypePrefix(typ)), wakeBatch+1)
	if err != nil {
		return err
	}
	if len(keys) > wakeBatch {
		aw.wakeLater(workflow, typ, keys[wakeBatch])
		keys = keys[:wakeBatch]
	}
	for _, key := range keys {
		const seqBytes = 8
		r, err := aw.runs.Run(rows.LastNumber(key[:len(key)-seqBytes]))
		if err != nil {
			return err
		}
		if r != nil && string(r.Type) == string(workflow) && !r.Is(rows.FlagPaused) && !r.Unread() {
			rows.Deliver(aw.tx, r, run.KindRetryRequested, history.NoteData([]byte("an answer is about its wait"), nil))
		}
	}
	return nil
}
