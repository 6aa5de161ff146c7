package failures

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// maxGistBytes is how much of an error is used to group failures. It is well below the limit of history.CutText,
// because ids of different lengths shift the place at which that function cuts an error.
const maxGistBytes = 180

// Unresolved is a run's failure that nobody has dealt with. The zero value means that there is no such failure.
type Unresolved struct {
	ID       string
	Number   uint64
	Workflow string
	State    run.FailureState
	Error    string // the error message, shortened by history.CutText
	Step     string // the name of the failing step, if the run has not ended
	// Unfinished describes the work that an ended run has left undone.
	Unfinished string
	Time       int64 // the stamp of the failure, or 0 while the step is being retried

	// ErrorType is the type of the error. For a pause, it is the exception's class, or else the reason for the pause.
	ErrorType string
	Blamed    bool // true if the step probably crashes its worker
	// OnlyInterrupted is true if the run's only problem is that steps or requests were interrupted, and the end of a
	// grace period after a success was not the cause.
	OnlyInterrupted bool
}

// Digest is a short hash of strings. It does not contain the strings, so an erasure can ignore it.
type Digest [8]byte

// DigestOf hashes a list of strings.
func DigestOf(texts ...string) Digest {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\x00")))
	return Digest(sum[:8])
}

// String returns the digest in hexadecimal.
func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// Cause returns a digest that is the same for errors that differ only in ids and numbers.
func (u *Unresolved) Cause() Digest {
	text := gist.Of(u.Error)
	if u.Blamed {
		text = "blamed " + text
	}
	return DigestOf(u.ErrorType, text[:min(len(text), maxGistBytes)])
}

// LacksRight reports whether the run's error says that the cluster has refused an operation for a missing permission.
// SDKs and parent runs wrap that refusal in errors of many types, so only the message identifies it.
func (u *Unresolved) LacksRight() bool { return strings.Contains(u.Error, " lacks the right {may: ") }

// Group returns an id by which similar failures are grouped. They share the id if they have the same workflow, state,
// cause and unfinished work.
func (u *Unresolved) Group() string {
	return DigestOf(u.Workflow, string(u.State), u.Cause().String()+u.Unfinished).String()
}

// MayFail returns the index prefixes to scan in order to find all runs with unresolved failures.
func MayFail() (prefixes [][]byte) {
	for _, s := range [...]rows.Status{rows.StatusRunning, rows.StatusFailed, rows.StatusTimedOut} {
		prefixes = append(prefixes, rows.IndexPrefix(rows.FieldStatus, s.String()))
	}
	return append(prefixes, rows.IndexPrefix(fieldUnfinished, true))
}

// FailureState returns the state of a run's unresolved failure, or "" if the run has none.
func FailureState(v *core.View, r *rows.Run) (run.FailureState, error) {
	switch {
	case r.Status == rows.StatusRunning && r.Is(rows.FlagBlocked), IsCanceledButPaused(r):
		return run.FailurePaused, nil
	case r.Marked(rows.MarkFailing):
		return run.FailureRetrying, nil
	}
	return EndedState(func(key []byte) ([]byte, error) { return v.Get(rows.Table, key) }, r)
}

// IsCanceledButPaused reports whether a run cannot carry out its cancel until a person resumes it.
func IsCanceledButPaused(r *rows.Run) bool {
	return r.Status == rows.StatusRunning && r.Is(rows.FlagPaused) && r.Is(rows.FlagCanceling)
}

// hasSucceededUndisturbed reports whether a run has completed or continued as new, and nobody has canceled it. Only the
// end of its grace period can have interrupted a call of such a run.
func hasSucceededUndisturbed(r *rows.Run) bool {
	return (r.Status == rows.StatusCompleted || r.Status == rows.StatusContinued) && !r.Is(rows.FlagCanceling)
}

// UnresolvedOf returns a run's failure if nobody has dealt with it. It returns the zero value if there is no such
// failure, or if the run has been deleted.
func UnresolvedOf(v *core.View, number uint64) (Unresolved, error) {
	r, err := rows.IfKnown(rows.ViewRun(v, number))
	if r == nil {
		return Unresolved{}, err
	}
	state, err := FailureState(v, r)
	if state == "" {
		return Unresolved{}, err
	}
	u := Unresolved{ID: string(r.ID), Number: number, Workflow: string(r.Type), State: state, Time: r.Ended}
	if r.Status != rows.StatusRunning {
		left, err := rows.ParseUnfinished(v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, number)))
		if err != nil {
			return u, err
		}
		u.Unfinished = left.Summary()
		if state == run.FailureUnfinished {
			text := u.Unfinished
			u.OnlyInterrupted = left.OnlyInterrupted()
			if u.OnlyInterrupted && hasSucceededUndisturbed(r) {
				// The other text keeps these runs apart from the groups that raise no alarm.
				text, u.OnlyInterrupted = "at the end of the grace period, "+text, false
			}
			u.ErrorType, u.Error = string(state), history.CutText(text)
			return u, nil
		}
		o, err := rows.OutcomeOf(v, number)
		if len(o.Failure) > 0 {
			u.ErrorType, u.Error = jsonread.TextIn(o.Failure, "type"), history.CutText(history.ErrorText(o.Failure))
			u.Blamed = u.ErrorType == run.ErrorWorkerLost && hasBlame(v, r)
		}
		return u, err
	}
	if state == run.FailurePaused {
		p := LastPause(v, r)
		if !r.Is(rows.FlagBlocked) {
			u.Time, u.ErrorType, u.Error = p.stamp, "canceled", "canceled while paused: the run ends, and compensates, only when you resume it"
			return u, nil
		}
		u.Time, u.Error = p.stamp, cmp.Or(p.Fault, p.reason)
		u.ErrorType, _, _ = strings.Cut(u.Error, ": ")
		if p.reason != history.PausedByStep || !r.Marked(rows.MarkFailing) {
			return u, nil
		}
	}
	f, err := FirstFailing(v, number)
	u.Step, u.Error = f.Name, f.Error
	u.ErrorType, _, _ = strings.Cut(f.Error, ": ")
	u.Blamed = u.ErrorType == run.ErrorWorkerLost && hasBlame(v, r)
	return u, err
}

// hasBlame reports whether one of a run's last step failures marks the step as the probable cause of a worker's crash.
// The error alone does not show this, because earlier releases give the same error after ordinary crashes.
func hasBlame(v *core.View, r *rows.Run) bool {
	const maxRead = 100
	records := v.Journal().Read(log.Query{
		Stream: run.HistoryStream(string(r.ID)), Types: []string{run.HistoryPrefix + run.KindStepFailed}, From: r.Pin, Reverse: true,
	})
	defer records.Close()
	for n := 0; n < maxRead && records.Next(); n++ {
		revision := records.Record().Revision
		if !slices.ContainsFunc(r.History, func(h run.Range) bool { return h.From <= revision && revision <= h.To }) {
			continue // the event belongs to another run with the same id
		}
		if e, err := event.DecodeEvent(records.Record().Event); err == nil && jsonread.TextIn(e.Data, "suspect") == "blamed" {
			return true
		}
	}
	return false
}

// PauseEvent holds the details of the history event that paused a run.
type PauseEvent struct {
	stamp  int64
	reason string
	Fault  string // the fault in the code, such as an exception; empty if there is only a reason
	Risk   string // a risk that a person can accept; see workflows.Divergence
}

// BySignal reports whether the run's code could not decode a signal.
func (p PauseEvent) BySignal() bool { return p.reason == "invalid signal" }

// LastPause reads from the history why a failure has paused a run. It returns no error if the history is unreadable: a
// damaged journal has its own alarm, and must not stop the leader here.
func LastPause(v *core.View, r *rows.Run) PauseEvent {
	unread := PauseEvent{reason: "its history cannot be read"}
	records := v.Journal().Read(log.Query{
		Stream: run.HistoryStream(string(r.ID)), Types: []string{run.HistoryPrefix + run.KindPaused}, From: r.Pin, Reverse: true,
	})
	defer records.Close()
	if !records.Next() {
		return unread
	}
	e, err := event.DecodeEvent(records.Record().Event)
	if err != nil {
		return unread
	}
	p := PauseEvent{stamp: records.Record().Stamp, reason: jsonread.TextIn(e.Data, "reason")}
	details := jsonread.Member(e.Data, "details")
	if details.Kind != '{' {
		return p
	}
	text := cmp.Or(jsonread.TextIn(details.Raw, "text"), jsonread.TextIn(details.Raw, "reason"))
	if asked := jsonread.TextIn(details.Raw, "asked"); asked != "" {
		text = "the code asks for " + asked + ", but the history has " + jsonread.TextIn(details.Raw, "recorded")
	}
	p.Risk = jsonread.TextIn(details.Raw, "risk")
	p.Fault = history.CutText(gist.Fault(p.reason, text))
	return p
}

// FaultOf returns the fault in the workflow's code that has paused a run, or "" if there is none.
func FaultOf(v *core.View, number uint64, note []byte) (string, error) {
	if len(note) == 0 || string(note) == history.PausedByStep {
		return "", nil
	}
	r, err := rows.IfKnown(rows.ViewRun(v, number))
	if r == nil || r.Status != rows.StatusRunning || !r.Is(rows.FlagBlocked) {
		return "", err
	}
	return LastPause(v, r).Fault, nil
}

// DismissedBy is the prefix of Details.Note in a run whose failure a person has dismissed.
const DismissedBy = "dismissed by "
