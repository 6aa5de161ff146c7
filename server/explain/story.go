package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/workflows"
)

// maxStoryDepth is how many levels of events a tree has. Deeper events stand in the last level, and name their cause.
const maxStoryDepth = 10

// StoryLine is one line of a story's tree: an event, or a subscription that has not handled the event above it.
type StoryLine struct {
	// Event is nil in the line of a subscription.
	Event  *client.StoryEvent
	Chosen bool
	// Run is ID/NUMBER in the first line of a run. Subscription is set in the line of a subscription.
	Run, Subscription string
	// Seq and Run are set in the line of a failing step, which has no event.
	Seq   uint64
	Title string
	// State is a word or two, or empty. Level is good, warn, bad, or empty.
	State, Level string
	Note         string
	// After is the time since the chosen event, with a sign; empty if it is not known.
	After    string
	Children []*StoryLine

	parent *StoryLine
	depth  int
}

// TellStory returns the tree of a story. Unless all is true, it leaves out the bookkeeping of runs from
// which nothing followed.
func TellStory(s client.Story, chosen event.Position, all bool) *StoryLine {
	var at time.Time
	runs := map[event.Position]string{}
	for _, e := range s.Events {
		runs[e.Position] = e.Run
		if e.Position == chosen {
			at = e.Stamp
		}
	}
	needed := map[event.Position]bool{chosen: true}
	for i := len(s.Events) - 1; i >= 0; i-- {
		e := &s.Events[i]
		if all || needed[e.Position] || len(e.Open) > 0 || !isBookkeeping(e, runs) {
			needed[e.Position], needed[e.Parent] = true, true
		}
	}
	lines := map[event.Position]*StoryLine{0: {}}
	for i := range s.Events {
		if e := &s.Events[i]; needed[e.Position] {
			line := eventLine(e)
			line.Chosen, line.After = e.Position == chosen, signed(e.Stamp.Sub(at))
			parent := cmp.Or(lines[e.Parent], lines[0])
			if parent.depth == maxStoryDepth {
				parent, line.Note = parent.parent, strings.TrimPrefix(fmt.Sprintf("%s, caused by %d", line.Note, e.Parent), ", ")
			}
			line.parent, line.depth = parent, parent.depth+1
			lines[e.Position], parent.Children = line, append(parent.Children, line)
		}
	}
	for _, line := range lines {
		line.addFailing()
		line.addOpen(at)
	}
	if len(lines[0].Children) == 0 {
		return lines[0]
	}
	return lines[0].Children[0]
}

// StoryNotes says what a story lacks, in sentences.
func StoryNotes(s client.Story) (notes []string) {
	if s.DeletedCause != 0 {
		notes = append(notes, fmt.Sprintf("Retention has deleted the cause of the first event, position %d.", s.DeletedCause))
	}
	switch missing := plural.Count(s.Missing, "more event is", "more events are"); {
	case s.Missing > 0 && s.More:
		notes = append(notes, "At least "+missing+" not shown. Open the story of an event further out to see them.")
	case s.Missing > 0:
		notes = append(notes, missing+" not shown. Open the story of an event further out to see them.")
	case s.More:
		notes = append(notes, "The search stopped early, because so many events share a correlation id. Events may be missing.")
	}
	return notes
}

// kindOf returns the kind of an event of a run's history, empty for another event.
func kindOf(e *client.StoryEvent) string {
	if e.Run == "" {
		return ""
	}
	return strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
}

// isBookkeeping reports whether an event of a history adds nothing to the line of its run. The run's page has them all.
// An event whose parent is no part of its run leads to that run, and stays.
func isBookkeeping(e *client.StoryEvent, runs map[event.Position]string) bool {
	kind := kindOf(e)
	return kind != "" && kind != workflows.KindStarted && kind != workflows.KindReset && runs[e.Parent] == e.Run
}

var runLevels = map[workflows.Status]string{workflows.Completed: "good", workflows.Failed: "bad", workflows.TimedOut: "bad", workflows.Terminated: "warn"}

func eventLine(e *client.StoryEvent) *StoryLine {
	line := &StoryLine{Event: e, Title: e.Type}
	switch kind := kindOf(e); {
	case kind == workflows.KindStarted, kind == workflows.KindReset:
		line.Run, line.Title, line.Note = e.Run, "run "+e.Workflow+" "+e.Run, kind
		line.State, line.Level = string(e.RunStatus), runLevels[e.RunStatus]
		if e.RunPaused {
			line.State, line.Level = "paused", "bad"
		}
		if !e.ScheduledFor.IsZero() {
			line.Note += " by a schedule, for " + Time(e.ScheduledFor)
		}
		if len(e.Failing) > 0 && !e.RunPaused {
			line.State, line.Level = "failing", "warn"
		}
		if e.RunError != "" {
			line.Note += ", then " + gist.Error(e.RunError)
		}
	case kind != "":
		thing, done, _ := strings.Cut(kind, ".")
		line.Title, line.Note = strings.TrimSpace(thing+" "+e.Name), strings.TrimSpace(done+" in run "+e.Run)
		if done == "" {
			line.Title, line.Note = "run "+kind, e.Run
		}
	default:
		if bucket, ok := strings.CutPrefix(e.Stream, event.KeyStreamPrefix); ok && strings.HasPrefix(e.Type, event.OwnTypePrefix+"kv.") {
			line.Title = strings.TrimPrefix(e.Type, event.OwnTypePrefix+"kv.") + " key " + bucket + "/" + e.Subject
		}
		line.Note = maker(e)
	}
	return line
}

// maker says what kind of event it is, and who has made it.
func maker(e *client.StoryEvent) string {
	by := ""
	switch {
	case e.Origin != "":
		by = "over a link, from " + e.Origin
	case e.Subscription != "":
		by = "by subscription " + e.Subscription
	case e.Schedule != "":
		by = "by schedule " + e.Schedule
	case e.Actor != "":
		by = "by " + e.Actor
	}
	if e.Kind != event.KindRequest && e.Kind != event.KindResponse {
		return by
	}
	return strings.TrimSpace(e.Kind + " " + by)
}

// addFailing adds the lines of the steps that fail in the line's run.
func (l *StoryLine) addFailing() {
	if l.Event == nil {
		return
	}
	for _, f := range l.Event.Failing {
		line := &StoryLine{Run: l.Run, Seq: f.Seq, Title: "step " + f.Name, State: "retrying", Level: "warn"}
		if l.Event.RunPaused {
			line.State, line.Level = "failed", "bad"
		}
		line.Note = "after " + plural.Count(f.Attempts, "attempt") + ": " + gist.Error(f.Error)
		l.Children = append(l.Children, line)
	}
}

// addOpen adds the lines of the subscriptions that have not handled the line's event.
func (l *StoryLine) addOpen(chosen time.Time) {
	if l.Event == nil {
		return
	}
	for _, o := range l.Event.Open {
		line := &StoryLine{Subscription: o.Subscription, Title: "subscription " + o.Subscription, State: "waiting"}
		attempts := plural.Count(o.Attempts, "attempt")
		switch {
		case o.Dead:
			line.State, line.Level, line.Note = "dead letter", "warn", "gave up after "+attempts
		case o.Attempts > 0:
			line.State, line.Level, line.Note = "retrying", "warn", "after "+attempts
		case o.Behind > 1:
			line.Note = plural.Count(o.Behind, "position") + " behind"
		}
		if o.Paused && !o.Dead {
			line.State = "paused"
		}
		if o.Attempts > 0 {
			line.Note, line.After = strings.TrimSuffix(line.Note+": "+Preview([]byte(o.Last.Reason)), ": "), signed(o.Last.Stamp.Sub(chosen))
		}
		l.Children = append(l.Children, line)
	}
	if n := l.Event.MoreOpen; n > 0 {
		l.Children = append(l.Children, &StoryLine{Title: plural.Count(n, "more subscription has", "more subscriptions have") + " not handled it"})
	}
}

func signed(d time.Duration) string {
	switch {
	case d > 0:
		return "+" + ShortDuration(d)
	case d < 0:
		return "-" + ShortDuration(-d)
	}
	return "0"
}
