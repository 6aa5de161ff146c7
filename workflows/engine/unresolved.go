package engine

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
)

// maxGistBytes is well below maxErrorNoted, because ids of different lengths move the place where an error is cut.
const maxGistBytes = 180

// runFailure is a run's failure that nobody has dealt with. The zero value is none.
type runFailure struct {
	ID       string
	Number   uint64
	Workflow string
	State    workflows.FailureState
	Error    string // cut after maxErrorNoted bytes
	Step     string // that fails, in a run that has not ended
	// Unfinished describes the work that an ended run has left undone.
	Unfinished string
	Time       int64 // by the stamp; 0: its step is being retried

	errorType string // of a pause: the class of its exception, or else its reason
	blamed    bool   // its step probably kills its worker
}

// digest names texts without holding them, so an erasure need not reach it.
type digest [8]byte

func digestOf(texts ...string) digest {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\x00")))
	return digest(sum[:8])
}

func (d digest) String() string { return hex.EncodeToString(d[:]) }

// cause is the same for errors that differ only in ids and numbers.
func (u *runFailure) cause() digest {
	text := gist.Of(u.Error)
	if u.blamed {
		text = "blamed " + text
	}
	return digestOf(u.errorType, text[:min(len(text), maxGistBytes)])
}

// lacksRight reports whether the error quotes the cluster's refusal for a missing right. SDKs and parents wrap
// that refusal in errors of many types, so only its words identify it.
func (u *runFailure) lacksRight() bool { return strings.Contains(u.Error, " lacks the right {may: ") }

// Group returns the id of the failures with the same workflow, state, cause and unfinished work.
func (u *runFailure) Group() string {
	return digestOf(u.Workflow, string(u.State), u.cause().String()+u.Unfinished).String()
}

// mayFail returns the prefixes of the index that have all runs with unresolved failures.
func mayFail() (prefixes [][]byte) {
	for _, s := range [...]status{statusRunning, statusFailed, statusTimedOut} {
		prefixes = append(prefixes, indexPrefix(fieldStatus, s.String()))
	}
	return append(prefixes, indexPrefix(fieldUnfinished, true))
}

func (s status) isFailure() bool { return s == statusFailed || s == statusTimedOut }

// failureState returns how a run fails; empty: it has no unresolved failure.
func failureState(v *core.View, r *run) (workflows.FailureState, error) {
	switch {
	case r.status == statusRunning && r.is(flagBlocked):
		return workflows.FailurePaused, nil
	case r.marked(markFailing):
		return workflows.FailureRetrying, nil
	}
	return endedState(func(key []byte) ([]byte, error) { return v.Get(machineName, key) }, r)
}

// unresolvedOf returns the failure of a run, which may be forgotten.
func unresolvedOf(v *core.View, number uint64) (runFailure, error) {
	r, err := ifKnown(viewRun(v, number))
	if r == nil {
		return runFailure{}, err
	}
	state, err := failureState(v, r)
	if state == "" {
		return runFailure{}, err
	}
	u := runFailure{ID: string(r.id), Number: number, Workflow: string(r.typ), State: state, Time: r.ended}
	if r.status != statusRunning {
		left, err := parseUnfinished(v.Get(machineName, numberKey(kindUnfinished, number)))
		if err != nil {
			return u, err
		}
		u.Unfinished = left.summary()
		if state == workflows.FailureUnfinished {
			u.errorType, u.Error = string(state), cutText(u.Unfinished)
			return u, nil
		}
		o, err := outcomeOf(v, number)
		if len(o.failure) > 0 {
			u.errorType, u.Error = textIn(o.failure, "type"), cutText(errorText(o.failure))
			u.blamed = u.errorType == workflows.ErrorWorkerLost && hasBlame(v, r)
		}
		return u, err
	}
	if state == workflows.FailurePaused {
		p := lastPause(v, r)
		u.Time, u.Error = p.stamp, cmp.Or(p.fault, p.reason)
		u.errorType, _, _ = strings.Cut(u.Error, ": ")
		if p.reason != pausedByStep || !r.marked(markFailing) {
			return u, nil
		}
	}
	f, err := firstFailing(v, number)
	u.Step, u.Error = f.Name, f.Error
	u.errorType, _, _ = strings.Cut(f.Error, ": ")
	u.blamed = u.errorType == workflows.ErrorWorkerLost && hasBlame(v, r)
	return u, err
}

// hasBlame reports whether one of a run's last failures blames a step for the loss of its worker. Earlier
// releases give the same error after ordinary crashes.
func hasBlame(v *core.View, r *run) bool {
	const maxRead = 100
	records := v.Journal().Read(log.Query{
		Stream: workflows.HistoryStream(string(r.id)), Types: []string{workflows.HistoryPrefix + workflows.KindStepFailed}, From: r.pin, Reverse: true,
	})
	defer records.Close()
	for n := 0; n < maxRead && records.Next(); n++ {
		if e, err := event.DecodeEvent(records.Record().Event); err == nil && textIn(e.Data, "suspect") == "blamed" {
			return true
		}
	}
	return false
}

// pauseEvent is what a history says about a pause.
type pauseEvent struct {
	stamp  int64
	reason string
	fault  string // of the code, such as an exception; empty: the reason says all
	risk   string // that a person can accept, see workflows.Divergence
}

// lastPause reads why a failure has paused a run. A damaged journal has its own alarm, and must not
// stop the leader here.
func lastPause(v *core.View, r *run) pauseEvent {
	unread := pauseEvent{reason: "its history cannot be read"}
	records := v.Journal().Read(log.Query{
		Stream: workflows.HistoryStream(string(r.id)), Types: []string{workflows.HistoryPrefix + workflows.KindPaused}, From: r.pin, Reverse: true,
	})
	defer records.Close()
	if !records.Next() {
		return unread
	}
	e, err := event.DecodeEvent(records.Record().Event)
	if err != nil {
		return unread
	}
	p := pauseEvent{stamp: records.Record().Stamp, reason: textIn(e.Data, "reason")}
	details := member(e.Data, "details")
	if details.kind != '{' {
		return p
	}
	text := cmp.Or(textIn(details.raw, "text"), textIn(details.raw, "reason"))
	if asked := textIn(details.raw, "asked"); asked != "" {
		text = "the code asks for " + asked + ", but the history has " + textIn(details.raw, "recorded")
	}
	p.risk = textIn(details.raw, "risk")
	p.fault = cutText(gist.Fault(p.reason, text))
	return p
}

// faultOf returns the fault of its code that has paused a run, or "".
func faultOf(v *core.View, number uint64, note []byte) (string, error) {
	if len(note) == 0 || string(note) == pausedByStep {
		return "", nil
	}
	r, err := ifKnown(viewRun(v, number))
	if r == nil || r.status != statusRunning || !r.is(flagBlocked) {
		return "", err
	}
	return lastPause(v, r).fault, nil
}

// dismiss executes dismiss_run. The history has ended, so the run's note names the person.
func (x *execution) dismiss(o noteOp) ([]byte, error) {
	r, err := x.find(o.target)
	if err != nil {
		return nil, err
	}
	if !r.status.isFailure() && !r.leftUnfinished() {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.name(), r.status)
	}
	marks := x.tx.Feature() >= feature.RepairRisks
	if r.marked(markDismissed) || r.marked(markResolved) && !marks {
		return changed(r), nil
	}
	if marks {
		r.marks |= markDismissed
	}
	r.marks |= markResolved
	if marks {
		r.marks |= markDismissed
	}
	r.dirty = true
	if err := audit(x.tx, "dismissed", "run", r.name()); err != nil {
		return nil, err
	}
	note := dismissedBy + principalOf(x.tx)
	if len(o.note) > 0 {
		note += ": " + string(o.note)
	}
	return changed(r), setNote(x.tx, r, []byte(note))
}

func principalOf(tx *core.Tx) string { return cmp.Or(tx.Principal(), "anonymous") }
