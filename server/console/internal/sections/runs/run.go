package runs

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

const (
	// itemsShown is how many lines of a timeline one page has.
	itemsShown    = 200
	attemptsShown = 10
)

func addRunPages(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "run", Template: "run", Section: "runs", Load: loadRun})
	catalog.AddPage(ui.Page{Path: "history", Template: "run_history", Section: "runs", Load: loadHistory})
}

// runHead is what the timeline and the history of a run share.
type runHead struct {
	Row
	Tab    string
	Args   []any // name the run for an action
	Latest bool  // no later run has its id, so it can be reset
	Parent *client.RunID
}

// IsOpen reports whether the run has not ended.
func (h *runHead) IsOpen() bool { return h.Status == workflows.Running }

// UnfinishedGroups returns the run's unfinished work, by what a person must do about it.
func (h *runHead) UnfinishedGroups() []workflows.UnfinishedGroup {
	return workflows.GroupUnfinished(h.Unfinished)
}

// HasWorker reports whether a worker may answer for the run.
func (h *runHead) HasWorker() bool { return h.Workers == nil || *h.Workers > 0 }

// With returns the arguments that name the run, and more.
func (h *runHead) With(more ...any) []any { return slices.Concat(h.Args, more) }

func loadRunHead(v *ui.Visit, tab string) (*runHead, error) {
	n, err := ui.NumberOf(v.Params, "number")
	if err != nil {
		return nil, err
	}
	r, err := v.Client.Run(v.Ctx, client.RunID{ID: v.Params.Get("id"), Number: n}, client.Linearizable)
	if err != nil {
		return nil, err
	}
	if parent := v.Params.Get("parent"); parent != "" && r.Parent != parent { // a later run has taken the child's id
		page, err := FirstPage(v, "id = "+explain.FilterText(r.ID), client.ListOptions{})
		if i := slices.IndexFunc(page.Runs, func(r client.Run) bool { return r.Parent == parent }); err == nil && i >= 0 {
			return nil, ui.Redirect(Link(page.Runs[i].RunID))
		}
	}
	v.Title = r.Type + " " + r.ID
	h := &runHead{Row: NewRow(r), Tab: tab, Args: []any{"run", runRef(r.RunID), "type", r.Type}, Latest: n == 0 || r.Status == workflows.Running}
	if !h.Latest && r.Next == 0 {
		last, err := v.Client.Run(v.Ctx, client.RunID{ID: r.ID}, client.Linearizable)
		h.Latest = err == nil && last.Number == r.Number
	}
	if parent, err := ParseRef(r.Parent); err == nil {
		h.Parent = &parent
	}
	return h, nil
}

type runPage struct {
	*runHead
	Line       *explain.Timeline
	LineErr    error
	Diagnosis  explain.Diagnosis
	MayRetry   bool
	StartsOver bool // a retry would run the workflow from its beginning
	NoWorker   bool
	Waits      []explain.Wait
	WantsInput bool
	Attributes []runAttribute
	Output     *runOutput

	Axis     axis
	Rows     []timelineRow
	Overview []overviewCell // of all items, if they need several pages
	Chosen   *timelineRow
	Retrying *timelineRow // the first step that waits for its next attempt
	// The page has the items [From, To), counted from 0.
	From, To int
}

// Later returns the first item of the next page, or 0.
func (p *runPage) Later() int {
	if p.To == len(p.Line.Items) {
		return 0
	}
	return p.To + 1
}

// AtWork reports whether a worker runs the code or a step now.
func (p *runPage) AtWork() bool { return p.Busy && p.Worker != "" && !p.Paused }

// WaitKind names a wait for people. The cluster knows the time before a step's next attempt as a timer.
func (p *runPage) WaitKind(w explain.Wait) string {
	if w.Kind == "timer" && slices.ContainsFunc(p.Line.Items, func(i explain.Item) bool { return i.Seq == w.Seq && i.BacksOff() }) {
		return "next attempt"
	}
	return w.Kind
}

// SameID returns the filter for all runs with the run's id.
func (p *runPage) SameID() string { return "id = " + explain.FilterText(p.ID) }

type runAttribute struct{ Name, Value, Filter string }

// timelineRow is an item with its place on the axis.
type timelineRow struct {
	*explain.Item
	Index  int // from 1
	Pill   show.Status
	Detail string // the state in full
	Took   time.Duration
	Bars   []bar
	// BeginsUndo is true for the first of a series of compensations.
	BeginsUndo bool
}

// Title comes before the item's name in the heading of its details.
func (r *timelineRow) Title() string {
	switch {
	case r.Undoes:
		return "Compensation"
	case r.Kind == kindCode:
		return "The code of"
	case r.Kind == "pause" && r.Name != "":
		return "Pause:"
	}
	return show.Sentence(r.Kind)
}

// Open reports whether the item is a step that a person can complete.
func (r *timelineRow) Open() bool { return r.Kind == "step" && (r.End.IsZero() || r.Blocks) }

// LastAttempts returns the newest attempts.
func (r *timelineRow) LastAttempts() []explain.Attempt {
	return r.Attempts[max(len(r.Attempts)-attemptsShown, 0):]
}

func loadRun(v *ui.Visit) (any, error) {
	h, err := loadRunHead(v, "run")
	if err != nil {
		return nil, err
	}
	p := &runPage{runHead: h, NoWorker: explain.LacksWorker(h.Run), WantsInput: explain.WaitsForInput(h.Run)}
	for _, name := range slices.Sorted(maps.Keys(h.Attributes)) {
		value, _ := json.Marshal(h.Attributes[name]) // it was JSON
		text, _ := h.Attributes[name].(string)
		p.Attributes = append(p.Attributes, runAttribute{name, cmp.Or(text, string(value)), AttributeFilter(name, h.Attributes[name])})
	}
	p.Line, p.LineErr = explain.ReadTimeline(v.Ctx, v.Client, h.Run)
	if p.LineErr != nil {
		p.Line = explain.NewTimeline(h.Run, time.Now())
	}
	p.Output = loadOutput(v, h.RunID)
	t := p.Line
	if h.Paused && t.Pause != nil {
		p.Diagnosis = t.Pause.Diagnose(h.Run)
		p.Diagnosis.AskGate(v.Ctx, v.Client, h.Run)
	}
	advice := explain.AdviseRetry(v.Ctx, v.Client, h.Run)
	p.MayRetry, p.Waits = advice.Possible, t.Waits(h.Run)
	if len(advice.Pauses) > 0 {
		p.Diagnosis.Question = advice.Pauses[0]
	}
	p.StartsOver = explain.StartsOver(advice.Risks)
	p.addCodeError()
	chosen, err := ui.NumberOf(v.Params, "item")
	p.show(int(min(chosen, uint64(len(t.Items)))))
	if p.Chosen != nil && p.LineErr == nil {
		p.LineErr = p.Chosen.ReadValues(v.Ctx, v.Client, h.Run)
	}
	v.Still = p.LineErr == nil && (h.Next != 0 || h.Status == workflows.Completed)
	return p, err
}

// show makes the rows of the page that has the chosen item. For 0 it chooses the item that matters most.
func (p *runPage) show(chosen int) {
	t := p.Line
	if len(t.Items) == 0 {
		return
	}
	if chosen == 0 {
		chosen = 1 + p.mostTelling()
	}
	p.From = (chosen - 1) / itemsShown * itemsShown
	p.To = min(p.From+itemsShown, len(t.Items))
	p.Axis = newAxis(t, t.Items[p.From:p.To], p.From == 0)
	for i := p.From; i < p.To; i++ {
		p.Rows = append(p.Rows, p.row(i))
	}
	p.Chosen = &p.Rows[chosen-1-p.From]
	if i := slices.IndexFunc(t.Items, func(i explain.Item) bool { return i.BacksOff() }); i >= 0 && p.IsOpen() && !p.Paused {
		p.Retrying = new(p.row(i))
	}
	if len(t.Items) > itemsShown {
		p.Overview = overviewOf(t, p.From)
	}
}

func (p *runPage) row(i int) timelineRow {
	t := p.Line
	item := &t.Items[i]
	row := timelineRow{Item: item, Index: i + 1, Detail: t.StateOf(item), Took: cmp.Or(item.End, t.End).Sub(item.Begin), Pill: itemStatus(t, item)}
	if item.BacksOff() && !t.Over { // the page says elsewhere when the next attempt is due
		row.Detail = item.State
	}
	if item.Err != nil { // the details show it below
		row.Detail = strings.Replace(row.Detail, ": "+gist.Error(item.Err.Error()), "", 1)
	}
	if item.Kind == "pause" && item.End.IsZero() && p.Paused {
		row.Detail, row.Pill = p.State.Text, p.State
	}
	if r := item.Restart; r != nil {
		row.Detail = r.String()
		row.Pill = show.Status{Text: show.Short(30, row.Detail)}
	}
	row.BeginsUndo = item.Undoes && !endsWithUndo(t.Items[p.From:i])
	row.Bars = p.Axis.bars(item, row.Pill.Tone)
	return row
}

// endsWithUndo reports whether no ordinary step follows the last compensation among the items.
func endsWithUndo(items []explain.Item) bool {
	for _, item := range slices.Backward(items) {
		if item.Kind == "step" || item.Undoes {
			return item.Undoes
		}
	}
	return false
}

// itemStatus returns the first words of an item's state, with their tone.
func itemStatus(t *explain.Timeline, item *explain.Item) show.Status {
	text := t.StateOf(item)
	if i := strings.IndexAny(text, ":,"); i >= 0 {
		text = text[:i]
	}
	lasts := item.End.IsZero() && !t.Over
	switch {
	case item.Failed() && lasts:
		return show.Status{Text: "retrying", Tone: "warn"}
	case item.Failed():
		return show.Status{Text: "failed", Tone: "bad"}
	case item.Kind == "pause" && lasts:
		return show.Status{Text: "paused", Tone: "warn"}
	case lasts && item.Queued():
		return show.Status{Text: "queued", Tone: "busy"}
	case lasts && (item.Kind == "step" || item.Kind == "child" || item.Kind == "update"):
		return show.Status{Text: "running", Tone: "busy"}
	case lasts:
		return show.Status{Text: "waiting", Tone: "busy"}
	case strings.HasPrefix(text, "completed") || slices.Contains([]string{"fired", "answered", "received", "taken"}, text):
		return show.Status{Text: text, Tone: "good"}
	case text == "expired" || item.Kind == "worker lost":
		return show.Status{Text: cmp.Or(text, "lost"), Tone: "warn"}
	}
	return show.Status{Text: show.Short(30, text), Tone: ""}
}

type historyPage struct {
	*runHead
	Rows []historyRow
	More string
}

type historyRow struct {
	event.Recorded
	Kind   string
	Resets bool // a new run can go on from here
}

// loadHistory shows the events of a run's history. The cursor is the position of a page's first event.
func loadHistory(v *ui.Visit) (any, error) {
	h, err := loadRunHead(v, "history")
	if err != nil {
		return nil, err
	}
	from, err := ui.NumberOf(v.Params, "from")
	if err != nil {
		return nil, err
	}
	ranges := slices.Clone(h.History)
	if len(ranges) > 0 {
		ranges[0].Since = max(ranges[0].Since, event.Position(from))
	}
	p, ended := historyPage{runHead: h}, false
	for e, err := range v.Client.History(v.Ctx, h.ID, ranges) {
		if err != nil {
			return nil, err
		}
		if len(p.Rows) == ui.PageSize {
			p.More = e.Position.String()
			break
		}
		kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
		ended = ended || !h.IsOpen() && slices.Contains(runEnds, kind)
		p.Rows = append(p.Rows, historyRow{e, kind, h.Latest && !ended && kind != workflows.KindUnhandled})
	}
	return p, nil
}

// runEnds are the kinds of the events with which a run ends.
var runEnds = []string{
	workflows.KindCompleted, workflows.KindFailed, workflows.KindCanceled, workflows.KindContinued, workflows.KindTerminated, workflows.KindTimedOut,
}
