package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows"
)

// Timeline is the history of a run over time. It does not keep the values of its items, which can be as large as the
// history. Item.ReadValues fetches them.
type Timeline struct {
	Now, Begin, End time.Time
	Items           []Item
	Last            time.Time       // when the last event was committed
	Over            bool            // the run has ended
	Pause           *Pause          // the current pause, or nil
	Input           json.RawMessage // the run's input
	Started         event.Position  // of the history's first event
	Restart         *Restart        // the last retry or reset, or nil

	hashes   map[stepCall]ids.Hash
	bySeq    map[uint64]int // the items that the code asked for
	updates  map[string]int
	paused   int                       // 1 + the index of the current pause
	signals  map[string]event.Revision // the last of each name
	previous event.Revision            // of the last event that Add has taken
}

// NewTimeline returns a timeline without items. Add gives it the run's history.
func NewTimeline(r client.Run, now time.Time) *Timeline {
	t := &Timeline{Now: now, Begin: r.Started, End: now, Last: r.Started, bySeq: map[uint64]int{}, updates: map[string]int{}, signals: map[string]event.Revision{}}
	if !r.Ended.IsZero() {
		t.End, t.Over = r.Ended, true
	}
	return t
}

// Add takes the next event of the history.
func (t *Timeline) Add(e *event.Recorded) {
	known := len(t.Items)
	t.readHashes(e)
	t.add(e)
	t.nameActor(e, known)
	for i := known; i < len(t.Items); i++ {
		t.Items[i].Position, t.Items[i].Before = e.Position, t.previous
	}
	t.previous = e.Revision
}

func (t *Timeline) add(e *event.Recorded) {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	d := told{place: placeOf(e)}
	if len(e.Data) > 0 && json.Unmarshal(e.Data, &d) != nil {
		return
	}
	if e.Time.Before(t.Begin) {
		t.Begin = e.Time // the beginning of a run that was reset
	}
	at := e.Time
	if e.Stamp.After(t.Last) {
		t.Last = e.Stamp
	}
	if asked[kind] && e.Stamp.After(at) {
		at = e.Stamp
	}
	switch kind {
	case workflows.KindStarted:
		t.Input, t.Started = d.Input, e.Position
	case workflows.KindStepStarted, workflows.KindStepHeartbeat, workflows.KindStepCompleted, workflows.KindStepFailed:
		t.step(kind, &d, at)
		t.Items[t.bySeq[d.Seq]].revision = e.Revision
	case workflows.KindStepResolved:
		t.resolve(&d, at, e)
	case workflows.KindPermitAsked:
		item := t.ask("step", d.Name, &d, at)
		item.Tries, item.State, item.once = d.Attempt, waitsInQueue+d.Queue, false
	case workflows.KindPermitGranted, workflows.KindPermitDropped:
		if i, ok := t.bySeq[d.Seq]; ok && t.Items[i].End.IsZero() {
			t.Items[i].State = ""
			if kind == workflows.KindPermitDropped {
				t.finish(i, at, "left its queue")
			}
		}
	case workflows.KindPermitRefused:
		if i, ok := t.bySeq[d.Seq]; ok {
			t.finish(i, at, failedState(d.Error, "failed"))
			if d.Blocks {
				t.Items[i].next, t.Items[i].Blocks = ", blocks the run", true
			}
		}
	case workflows.KindRunStarted:
		t.ask("start", d.Type+" "+d.ID, &d, at).Child = d.ID
	case workflows.KindSignalSent:
		t.ask("send", d.Name+" to "+d.ID, &d, at).Child = d.ID
	case workflows.KindEventDelayed:
		t.ask("emit", d.Type+" at "+d.At, &d, at)
	case workflows.KindTimerSet:
		t.ask("timer", recordedDuration(d.For), &d, at)
	case workflows.KindRequestSent:
		t.ask("request", d.Name, &d, at).Tries = d.Attempt
	case workflows.KindEventAwaited:
		item := t.ask("event", d.Type, &d, at)
		item.values, item.filter, item.after, item.streams = d.Match, d.Filter, d.After, d.Streams
	case workflows.KindChildStarted:
		item := t.ask("child", strings.TrimSpace(d.Type+" "+d.ID), &d, at)
		item.typ, item.Child, item.abandoned = d.Type, d.ID, d.OnClose == workflows.CloseAbandon
	case workflows.KindUpdate:
		t.updates[d.ID] = len(t.Items)
		t.Items = append(t.Items, Item{Kind: "update", Name: d.Name, Begin: at, inputAt: d.place})
	case workflows.KindUpdateCompleted:
		if i, ok := t.updates[d.ID]; ok {
			t.finish(i, at, failedState(d.Error, "answered"))
			t.Items[i].keep(&d)
		}
	case workflows.KindPaused:
		t.Pause = &Pause{At: at, Revision: e.Revision, Reason: d.Reason, Details: d.Details, signals: maps.Clone(t.signals)}
		t.Items = append(t.Items, Item{Kind: "pause", Name: t.Pause.name(), Begin: at})
		t.paused = len(t.Items)
	case workflows.KindResumed:
		t.resume(at, strings.TrimSuffix("resumed"+byActor(e)+": "+d.Reason, ": "))
	case workflows.KindRetryRequested:
		t.unblock()
	case workflows.KindReset:
		t.reset(&d, at)
		t.noteRestart(&d, e)
	case workflows.KindInputChanged:
		t.moment("input changed", d.Name, fmt.Sprintf("a replay passed another input to %s %d", d.Kind, d.First), at)
	case workflows.KindChangesAnswered:
		t.answer(e.Data, at)
	case workflows.KindCallDropped:
		if i, ok := t.bySeq[d.Seq]; ok {
			t.finish(i, at, "dropped as other work")
			t.Items[i].Blocks = false
			delete(t.bySeq, d.Seq)
		}
	case workflows.KindMoved:
		t.moment("moved", "", fmt.Sprintf("to version %d", d.Version), at)
	default:
		if state, ok := endStates[kind]; ok {
			t.answered(d.Seq, at, failedState(d.Error, state))
			if i, ok := t.bySeq[d.Seq]; ok && t.Items[i].Kind != "step" {
				t.Items[i].keep(&d)
			}
		} else if what, ok := moments[kind]; ok {
			switch kind {
			case workflows.KindWorkerLost:
				t.lose(at)
			case workflows.KindSignal:
				t.signals[d.Name] = e.Revision
			}
			if t.unread(kind, &d, at) {
				return
			}
			t.moment(what, momentName(&d), momentStates[kind], at)
			if d.Input != nil {
				t.Items[len(t.Items)-1].inputAt = d.place
			}
		}
	}
}

// asked are the kinds of the code's requests and answers. Their time is that of the event by
// which the code went on, which may be much older. So they are drawn at their commit.
var asked = map[string]bool{
	workflows.KindTimerSet: true, workflows.KindTimerCanceled: true, workflows.KindRequestSent: true,
	workflows.KindRequestDropped: true, workflows.KindEventAwaited: true, workflows.KindEventDropped: true,
	workflows.KindChildStarted: true, workflows.KindChildCanceled: true, workflows.KindUpdateCompleted: true,
	workflows.KindPermitAsked: true, workflows.KindPermitDropped: true,
	workflows.KindRunStarted: true, workflows.KindSignalSent: true, workflows.KindEventDelayed: true,
}

// endStates are the kinds that end an item that the code asked for, with its state
// then.
var endStates = map[string]string{
	workflows.KindTimerFired: "fired", workflows.KindTimerCanceled: "canceled",
	workflows.KindResponse: "answered", workflows.KindRequestExpired: "expired", workflows.KindRequestDropped: "dropped",
	workflows.KindEvent: "received", workflows.KindEventDropped: "dropped",
	workflows.KindChildCompleted: "completed", workflows.KindChildFailed: "failed", workflows.KindChildCanceled: "asked to end",
	workflows.KindSendCompleted: "committed", workflows.KindSendFailed: "failed",
}

// moments are the kinds that have no duration.
var moments = map[string]string{
	workflows.KindSignal: "signal", workflows.KindCancelRequested: "cancel", workflows.KindWorkerLost: "worker lost",
	workflows.KindUnhandled: "unhandled",
}

// momentStates is how they stand.
var momentStates = map[string]string{workflows.KindSignal: "taken"}

func momentName(d *told) string {
	return cmp.Or(d.Name, d.Reason, strings.TrimSpace(d.Kind+" "+d.Data.Name))
}

func (t *Timeline) moment(kind, name, state string, at time.Time) {
	t.Items = append(t.Items, Item{Kind: kind, Name: name, Begin: at, End: at, State: state})
}

// answer shows a person's answers about the calls that new code has changed.
func (t *Timeline) answer(data []byte, at time.Time) {
	var answered changes.Answered
	_ = json.Unmarshal(data, &answered) // the cluster writes only valid JSON
	for _, call := range answered.Calls {
		work := "the same work"
		if call.Becomes == "" {
			work = "other work"
		}
		if !call.Moved {
			t.moment("answer", call.Name, fmt.Sprintf("the new code does %s in %s %d", work, call.Kind, call.Seq), at)
		}
	}
}

// lose ends the steps that run at most once and were under way: nobody knows their outcome.
func (t *Timeline) lose(at time.Time) {
	for i := range t.Items {
		if item := &t.Items[i]; item.once && item.End.IsZero() {
			t.finish(i, at, "failed: "+workflows.ErrorUnknown)
		}
	}
}

func (t *Timeline) resume(at time.Time, state string) {
	if t.paused > 0 {
		t.finish(t.paused-1, at, state)
	}
	t.paused, t.Pause = 0, nil
}

// unblock lets the steps that blocked the run be under way again.
func (t *Timeline) unblock() {
	for i := range t.Items {
		if item := &t.Items[i]; item.Blocks {
			item.End, item.next, item.Blocks = time.Time{}, ", tried again", false
		}
	}
}

// reset ends the items that were open in the run before: the code asks for them again.
func (t *Timeline) reset(d *told, at time.Time) {
	t.resume(at, "")
	for i := range t.Items {
		item := &t.Items[i]
		if item.Kind == "step" && slices.Contains(d.Failures, item.revision) {
			item.State += ", tried again"
			delete(t.bySeq, item.Seq)
		}
		goesOn := d.Retry && item.Kind != "step"
		if item.Kind == "update" || goesOn || !item.End.IsZero() && !item.Blocks {
			continue
		}
		t.finish(i, at, strings.TrimPrefix(item.State+", asked again", ", "))
		item.Blocks = false
		delete(t.bySeq, item.Seq)
	}
	t.moment("reset", d.Reason, fmt.Sprintf("from run %s at event %d", d.From, d.Revision), at)
}

// StepUnderway reports whether a step has begun and not ended.
func (t *Timeline) StepUnderway() bool {
	return slices.ContainsFunc(t.Items, func(i Item) bool { return i.Kind == "step" && i.End.IsZero() })
}

func failedState(e *workflows.Error, otherwise string) string {
	if e == nil {
		return otherwise
	}
	return "failed: " + gist.Error(e.Error())
}

// ask begins the item of a number, or another attempt at it.
func (t *Timeline) ask(kind, name string, d *told, at time.Time) *Item {
	i, ok := t.bySeq[d.Seq]
	if !ok {
		i = len(t.Items)
		t.bySeq[d.Seq] = i
		t.Items = append(t.Items, Item{Kind: kind, Name: name, Seq: d.Seq, Begin: at})
	}
	item := &t.Items[i]
	item.End, item.State, item.next, item.Blocks = time.Time{}, "", "", false
	item.Undoes = item.Undoes || d.Compensation
	return item
}

func (t *Timeline) step(kind string, d *told, at time.Time) {
	if d.Started.IsZero() {
		d.Started = at
	}
	item := t.ask("step", d.Name, d, d.Started)
	if d.Suspect != "spared" { // which is about no attempt
		item.Tries = d.Attempt
		item.attempt(kind, d, at)
	}
	if d.Input != nil || d.InputBytes > 0 {
		item.inputAt, item.InputBytes = d.place, d.InputBytes
	}
	switch {
	case kind == workflows.KindStepStarted:
		item.once = true
		return
	case kind == workflows.KindStepHeartbeat && d.Suspect != "":
		item.State = "takes turns with the other steps of a lost worker"
		return
	case kind == workflows.KindStepHeartbeat:
		item.State = "at " + Preview(d.Heartbeat)
		return
	case kind == workflows.KindStepCompleted:
		item.State = "completed"
	case d.RetryIn != "":
		item.State, item.next = failedState(d.Error, "failed"), againIn+recordedDuration(d.RetryIn)
		return
	case d.Blocks:
		item.State, item.next, item.Blocks = failedState(d.Error, "failed"), ", blocks the run", true
	default:
		item.State = failedState(d.Error, "failed")
	}
	item.End = at
}

// answered ends the item of a number. For a step, the wait before its next attempt has ended,
// or was canceled and the step with it. A child that was asked to end has not ended yet.
func (t *Timeline) answered(seq uint64, at time.Time, state string) {
	i, ok := t.bySeq[seq]
	if !ok {
		return
	}
	if item := &t.Items[i]; item.Kind == "step" {
		if state == endStates[workflows.KindTimerFired] {
			item.next = ", tried again"
		} else if item.End.IsZero() {
			t.finish(i, at, strings.TrimPrefix(item.State+", "+state, ", "))
		}
		return
	}
	if state == endStates[workflows.KindChildCanceled] {
		t.Items[i].State = state
		return
	}
	t.finish(i, at, state)
}

func (t *Timeline) finish(i int, at time.Time, state string) {
	t.Items[i].End, t.Items[i].State = at, state
}

// recordedDuration is a duration of a history, which has them as Go writes them, for people.
func recordedDuration(text string) string {
	d, err := time.ParseDuration(text)
	if err != nil {
		return text
	}
	return event.FormatDays(d)
}
