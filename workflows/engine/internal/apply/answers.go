package apply

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// A workflow keeps a person's answers about the calls that a deploy has changed (package changes). If a worker pauses a
// run with questions that these answers cover, the history gets the answers instead of the pause.

// maxAnsweredRanges is the number of ranges in a run's history from which the run is paused despite an answer. Each
// answer adds a range, so the limit stops code that differs in every replay.
const maxAnsweredRanges = 200

// answerChanges executes answer_changes. If the workflow has too many answers, it forgets the oldest.
func (aw answerWaker) answerChanges(o runop.Answers) ([]byte, error) {
	tx := aw.tx
	d, err := definitions.ResolveVersion(tx, &runop.Start{Type: o.Type})
	if err != nil {
		return nil, err
	}
	answers, err := readAnswers(tx, o.Type)
	if err != nil {
		return nil, err
	}
	until := rows.Later(rows.Now(tx), cmp.Or(o.Within, int64(runop.DefaultDeployWithin)))
	for _, given := range o.Answers {
		a := changes.Answer{Name: string(given.Name), Until: until}
		answers = slices.DeleteFunc(answers, func(old changes.Answer) bool { return old.Name == a.Name })
		if given.Work == runop.WorkSame {
			a.SameAs = cmp.Or(string(given.RenamedTo), a.Name)
		}
		if given.Work == runop.WorkUnknown {
			continue
		}
		answers = append(answers, a)
		if err := aw.wakeAnswered(o.Type, given.Name); err != nil {
			return nil, err
		}
	}
	tx.Put(rows.NameKey(rows.KindAnswers, o.Type), rows.AnswersRow(answers[max(0, len(answers)-runop.MaxAnswers):]))
	return defined(d.Version, nil), nil
}

func readAnswers(tx *core.Tx, typ []byte) ([]changes.Answer, error) {
	row, err := tx.Get(rows.NameKey(rows.KindAnswers, typ))
	if err != nil {
		return nil, err
	}
	return rows.ParseAnswers(row)
}

// block pauses a run whose code cannot continue, unless a person has already answered the worker's questions.
func (x *execution) block(r *rows.Run, reason, details []byte) error {
	answers, err := readAnswers(x.tx, r.Type)
	if err != nil {
		return err
	}
	if x.tx.Feature() >= feature.GraceNeedsNoAnswer {
		answers = changes.WithGraceAnswer(answers)
	}
	if len(answers) > 0 && len(r.History) < maxAnsweredRanges && r.Events < limits.MaxEvents {
		if answered, ok := changes.Decide(changedCalls(details), answers); ok {
			return x.recordAnswers(r, answered)
		}
	}
	err = x.pauser().setPaused(r, run.KindPaused, true, reason, details)
	r.Set(rows.FlagBlocked, true)
	if err != nil || !r.Marked(rows.MarkRules7) {
		return err
	}
	return x.pauser().freePermits(r, reason)
}

// changedCalls returns the calls about which the details of a pause ask.
func changedCalls(details []byte) (calls []changes.Call) {
	unfinished := jsonread.Member(details, "unfinished")
	if unfinished.Kind != '[' {
		return nil
	}
	list := jsonread.Reader{Rest: unfinished.Raw}
	list.Array(func(int) {
		call := list.Value().Raw
		calls = append(calls, changes.Call{
			Seq: jsonread.NumberOf(call, "seq"), Kind: jsonread.TextIn(call, "kind"),
			Name: jsonread.TextIn(call, "name"), Becomes: jsonread.TextIn(call, "becomes"),
			Moved: string(jsonread.Member(call, "moved").Raw) == "true", BeganMs: int64(jsonread.NumberOf(call, "began_ms")),
		})
	})
	return calls[:min(len(calls), changes.MaxCalls)]
}

func (x *execution) recordAnswers(r *rows.Run, answered changes.Answered) error {
	if err := record(x.tx, r, run.KindChangesAnswered, rows.Now(x.tx), answered.Encode()); err != nil {
		return err
	}
	// A worker looks for answers only at the start of each range.
	if last := &r.History[len(r.History)-1]; last.From < last.To {
		at := last.To
		last.To--
		r.History = append(r.History, run.Range{From: at, To: at})
	}
	for _, call := range answered.Calls {
		if call.Becomes != "" {
			continue
		}
		if err := x.dropCall(r, call.Seq); err != nil {
			return err
		}
	}
	return nil
}

// dropCall ends the run's operation with a number, whatever its kind, and then tells the run.
func (x *execution) dropCall(r *rows.Run, seq uint64) error {
	x.tx.Delete(rows.PairKey(rows.KindKept, r.Number, seq))
	x.tx.Note(note.Step{Number: r.Number, Seq: seq})
	err := cmp.Or(
		rows.ReleaseAll(x.tx, r), // the operation's result must not come after the notice
		x.cancelStepTimer(r, seq), x.calls.DropRequest(r, seq), waits.DropLateWait(x.tx, r, seq), waits.Drop(x.tx, r, seq),
		x.permits.DropPermit(r, seq), failures.DropFailing(x.tx, r, seq),
	)
	if err != nil {
		return err
	}
	child, _, err := x.runs.openChild(r, seq)
	if err != nil {
		return err
	}
	if child == nil {
		callDropped(x.tx, r, seq)
		return nil
	}
	// The new call may need the child's id, so the run is told when the child has ended. See startNextChild.
	r.Marks |= rows.MarkRetried
	x.tx.Put(rows.PairKey(rows.KindNextChild, r.Number, seq), []byte{noNextChild})
	return x.cancelForParent(r.Number, child, []byte("its parent's new code does other work"))
}

func callDropped(tx *core.Tx, r *rows.Run, seq uint64) {
	rows.Deliver(tx, r, run.KindCallDropped, history.SeqData(seq))
}
