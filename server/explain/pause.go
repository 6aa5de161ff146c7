package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/workflows"
)

// Pause is the current pause of a run, as the history has it.
type Pause struct {
	At       time.Time       `json:"at"`
	Revision event.Revision  `json:"revision"`
	Reason   string          `json:"reason,omitempty"`
	Details  json.RawMessage `json:"details,omitempty"`

	signals map[string]event.Revision // the last of each name that came before
}

// pauseDetails are the fields of all kinds of pause details: workflows.Divergence, a panic
// or code that is stuck, a signal that could not be decoded, a note.
type pauseDetails struct {
	Revision        event.Revision
	Recorded, Asked string
	Risk            string
	Remedy          string
	Text, Stack     string
	Reason, Signal  string
	Unfinished      []changes.Call
}

// name returns the reason in the words of the workflow's language.
func (p *Pause) name() string {
	var d pauseDetails
	_ = json.Unmarshal(p.Details, &d) // other details have no text
	return gist.Reason(p.Reason, p.fault(d))
}

// fault describes the fault for people. If its text does not tell an exception from a panic, its stack does.
func (p *Pause) fault(d pauseDetails) string {
	text := gist.Error(gist.Fault(p.Reason, d.Text))
	if scriptFrames(d.Stack) != nil {
		return strings.TrimPrefix(text, "panic: ")
	}
	return text
}

// RunNote returns a run's note for people. It calls an exception by that name.
func RunNote(r client.Run) string { return gist.Reason(r.Note, r.Fault) }

// BlockedStep is a failed step that has paused its run.
type BlockedStep struct {
	Seq   uint64
	Name  string
	Error *workflows.Error
}

const fixFirst = "fix the code, then: "

// Diagnosis says why a run is paused, and how it can go on.
type Diagnosis struct {
	Facts Facts // the first is "why"
	Next  []string
	Steps []BlockedStep
	// ByCode is true if the workflow's code must change before the run can go on.
	ByCode bool
	// Denied is true if the worker lacks a permission.
	Denied bool
	// Question has the possible answers, if a deploy has changed unfinished calls.
	Question workflows.RepairPause
	// DropSignalsAfter is the revision to which a reset drops a signal that the code cannot decode, or empty.
	DropSignalsAfter string

	offers []offer
}

// Diagnose explains the pause of r. Call Diagnosis.AskGate before you show its commands.
func (p *Pause) Diagnose(r client.Run) Diagnosis {
	var d pauseDetails
	var steps []BlockedStep
	if json.Unmarshal(p.Details, &d) != nil && json.Unmarshal(p.Details, &steps) != nil {
		d, steps = pauseDetails{}, nil // shown as they are
	}
	var facts Facts
	row := func(name, text string) { facts = append(facts, Fact{name, text}) }
	why := func(text string) { row("why", p.Reason+": "+text) }
	on := func(verb string) shell.Command { return shell.Edri("workflow "+verb, r.ID) }
	next := []string{on("resume").String()}
	var result Diagnosis
	offerOf := func(command shell.Command, reset *client.Reset) string {
		result.offers = append(result.offers, offer{command.String(), reset})
		return command.String()
	}
	resetTo := func(point string, dropSignals bool) string {
		revision, _ := strconv.ParseUint(point, 10, 64) // 0 for N
		command := on("reset").Flag("revision", point).Switch("drop-signals", dropSignals)
		return offerOf(command, &client.Reset{Revision: event.Revision(revision), DropSignals: dropSignals})
	}
	mend := func(reset, point string) {
		next[0] = fixFirst + next[0]
		if point != "" {
			next = append(next, fmt.Sprintf("or run it again from %s: %s", reset, resetTo(point, false)))
			if point == "N" {
				next = append(next, "to find N: "+on("history").String())
			}
		}
	}
	switch {
	case len(steps) > 0:
		row("why", p.Reason)
		for _, s := range steps {
			row("step", strings.TrimSpace(fmt.Sprintf("%d %s", s.Seq, s.Name))+failedBy(s.Error))
		}
		seq := fmt.Sprint(steps[0].Seq)
		next = []string{
			"retry the step: " + offerOf(on("retry"), nil),
			"or give its result yourself: " + on("complete").Flag("step", steps[0].Name).Flag("seq", seq).Flag("result", "JSON").String(),
			"or restart the run from before the step: " + offerOf(on("reset").Flag("seq", seq), &client.Reset{Seq: steps[0].Seq}),
		}
	case d.Recorded != "" || d.Asked != "":
		why("the code asks for something other than what is recorded")
		row("event", fmt.Sprint(d.Revision))
		row("recorded", d.Recorded)
		row("asked", d.Asked)
		result.Question.Workflow = r.Type
		result.Question.SameWork, result.Question.OtherWork = changes.Choices(d.Unfinished)
		if d.Remedy != "" {
			next = append(strings.Split(d.Remedy, "\n"), "or deploy the earlier code, then: "+next[0])
			break
		}
		if d.Risk == "" {
			mend("before that", revisionBefore(r.History, d.Revision))
			break
		}
		row("risk", d.Risk)
		next = []string{fixFirst + next[0], "or accept the risk: " + on("retry").Flag("accept", workflows.RiskRepeat.String()).String()}
	case d.Text != "":
		row("why", p.fault(d))
		for i, line := range Frames(d.Stack) {
			row([]string{"stack", ""}[min(i, 1)], line)
		}
		mend("an earlier point", "N")
	case d.Signal != "":
		why(d.Reason)
		next[0] = fixFirst + next[0]
		// As a rule that one, as the code takes them as they come.
		if last := p.signals[d.Signal]; revisionBefore(r.History, last) != "" {
			row("event", fmt.Sprint(last))
			result.DropSignalsAfter = revisionBefore(r.History, last)
			next = append(next, "or run it again from before that, without the signals since: "+resetTo(result.DropSignalsAfter, true))
		}
	case d.Reason != "" && p.Reason == string(event.CodeDenied):
		why(d.Reason)
		return Diagnosis{Facts: facts, Next: []string{"add the permission to the worker's role, then: " + next[0]}, Denied: true}
	case d.Reason != "":
		why(d.Reason)
		mend("an earlier point", "N")
	default:
		row("why", cmp.Or(p.Reason, "by request"))
		if len(p.Details) > 0 {
			row("details", Preview(p.Details))
		}
	}
	result.Facts, result.Next, result.Steps = facts, next, steps
	result.ByCode = strings.HasPrefix(next[0], fixFirst)
	return result
}

func failedBy(e *workflows.Error) string {
	if e == nil {
		return ""
	}
	return ": " + gist.Error(e.Error())
}

// revisionBefore returns the revision of a history before another one; empty: there is none.
func revisionBefore(history []workflows.Range, revision event.Revision) string {
	for _, h := range history {
		if h.From < revision && revision <= h.To {
			return fmt.Sprint(revision - 1)
		}
	}
	return ""
}
