package replay

import (
	"encoding/json"
	"iter"
	"slices"
	"sort"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Before the cluster retries or resets a run, it lets a worker replay the history that the repair would leave. These
// replays start no work.

// maxAnswerRounds limits how often a replay applies stored answers and begins again.
const maxAnswerRounds = 10

// trial is the input of replayrules.TrialQuery.
type trial struct {
	Cut      uint64           `json:"cut"`
	Doubtful []uint64         `json:"doubtful"`
	Sure     []uint64         `json:"sure"`
	Answers  []changes.Answer `json:"answers"`
}

// answerTrial answers replayrules.TrialQuery. A retry discards failures from the history, and the workflow's code must
// still match the remaining events. The answer is the number of failures that can be discarded, counted from the end of
// trial.Doubtful.
func (p *Replayer) answerTrial(def *machine.Definition, of run.Run, input json.RawMessage) (json.RawMessage, *run.Error) {
	var t trial
	if err := json.Unmarshal(input, &t); err != nil {
		return nil, jsonvalue.Undecodable("input of a trial", err)
	}
	var failed error
	first := sort.Search(len(t.Doubtful), func(i int) bool {
		r := changes.Repair{Cut: t.Cut, Failures: slices.Concat(t.Doubtful[i:], t.Sure), Retry: true, Answers: t.Answers}
		halt, err := p.replayRepair(def, of, &r, nil, false)
		if halt != nil && len(t.Answers) > 0 {
			halt, err = p.replayAnswered(def, of, &r)
		}
		if err != nil {
			failed = err
		}
		return halt == nil && err == nil
	})
	return run.MustMarshal(map[string]int{"fit": len(t.Doubtful) - first}), run.ToError(failed)
}

// answerRepair answers replayrules.RepairQuery.
func (p *Replayer) answerRepair(def *machine.Definition, of run.Run, q *run.Query) (json.RawMessage, *run.Error) {
	var r changes.Repair
	if err := json.Unmarshal(q.Input, &r); err != nil {
		return nil, jsonvalue.Undecodable("input of a repair's replay", err)
	}
	if r.Cut == 0 {
		for _, e := range q.Entries {
			r.Inputs = append(r.Inputs, changes.Input{Kind: e.Kind, Data: e.Data})
		}
	}
	halt, err := p.replayAnswered(def, of, &r)
	if err != nil {
		return nil, run.ToError(err)
	}
	result := changes.Replayed{Done: halt == nil || !halt.IsStuck()} // a busy worker can seem stuck
	if halt != nil {
		result.Pause = errortext.Cut(halt.Err().Error(), run.MaxMessage)
		if d := halt.Divergence(); d != nil {
			result.Pause = "the code asks for " + d.Asked + ", but the history has " + d.Recorded
			result.Risk = d.Risk
			if run.Question(d) != nil {
				result.Calls = run.Question(d)
			}
		}
	}
	return run.MustMarshal(result), nil
}

// replayAnswered replays a repair, and applies the stored answers as the cluster would. It returns the fault that would
// pause the run, or nil.
func (p *Replayer) replayAnswered(def *machine.Definition, of run.Run, r *changes.Repair) (*machine.Fault, error) {
	var answered []changes.Answered
	for {
		halt, err := p.replayRepair(def, of, r, answered, true)
		if halt == nil || len(answered) == maxAnswerRounds {
			return nil, err
		}
		d := halt.Divergence()
		if d == nil || run.Question(d) == nil {
			return halt, nil
		}
		decided, ok := changes.Decide(run.Question(d), r.Answers)
		if !ok {
			return halt, nil
		}
		answered = append(answered, decided)
	}
}

// replayRepair replays a repair once. With comparesCalls, it also finds the unfinished calls that the code has changed.
func (p *Replayer) replayRepair(def *machine.Definition, of run.Run, r *changes.Repair, answered []changes.Answered, comparesCalls bool) (*machine.Fault, error) {
	history := p.repairedHistory(of, r, answered)
	if r.Cut != 0 {
		of.Advance = 0
	}
	config := p.Config
	config.ComparesCalls = comparesCalls
	m := machine.New(def, of, config)
	defer m.Close()
	now := p.Clock.Now()
	if err := m.ReadRepairs(history); err != nil {
		return nil, err
	}
	if err := m.Replay(history, now); err != nil {
		return nil, err
	}
	if len(r.Inputs) > 0 {
		entries := make([]run.Entry, len(r.Inputs))
		for i, in := range r.Inputs {
			entries[i] = run.Entry{Kind: in.Kind, Time: now, Data: in.Data}
		}
		m.PreviewEntries(entries, now)
	}
	if !m.Status().Halted {
		m.CallLeft(now)
	}
	err := m.AskAtDivergence(history)
	return m.Status().Fault, err
}

// repairedHistory yields the history that a run would have after a repair and after some answers.
func (p *Replayer) repairedHistory(of run.Run, r *changes.Repair, answered []changes.Answered) iter.Seq2[event.Recorded, error] {
	last, now := of.History[len(of.History)-1].To, p.Clock.Now()
	var added []event.Recorded
	add := func(kind string, data []byte) {
		e := event.Recorded{Revision: last + event.Revision(len(added)) + 1}
		e.Type, e.Time, e.Data = run.HistoryPrefix+kind, now, data
		added = append(added, e)
	}
	if r.Cut != 0 {
		last = event.Revision(r.Cut)
		reset := run.ResetRecord{Revision: last, Retry: r.Retry}
		for _, failure := range r.Failures {
			reset.Failures = append(reset.Failures, event.Revision(failure))
		}
		for _, in := range r.Inputs {
			if in.Kind == run.KindChildCompleted && !r.Retry {
				var child run.Seq
				_ = json.Unmarshal(in.Data, &child) // the replay reports invalid data
				reset.Children = append(reset.Children, child.Seq)
			}
		}
		add(run.KindReset, run.MustMarshal(reset))
	}
	for _, a := range answered {
		add(run.KindChangesAnswered, a.Encode())
	}
	return func(yield func(event.Recorded, error) bool) {
		for e, err := range p.Cluster.History(p.Base, of.ID, of.History) {
			if e.Revision > last {
				break
			}
			if !yield(e, err) {
				return
			}
		}
		for _, e := range added {
			if !yield(e, nil) {
				return
			}
		}
	}
}
