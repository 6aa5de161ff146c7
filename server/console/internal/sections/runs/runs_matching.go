package runs

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/url"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// The dialog for all runs that match a filter keeps the runs that it has counted. The change takes only those of them
// that still match. If the dialog could not count all, another dialog follows for the rest.

const (
	// A dialog counts at most runsCounted runs, and begins no new page after ui.CountTime.
	runsCounted = 10000
	runsInPage  = 1000
	// batchTime is for how long a change begins new pages. The next dialog then asks about the remaining runs.
	batchTime = 10 * time.Second
)

// askMatching counts the runs that match a filter, and keeps them in the dialog.
func (ch runChange) askMatching(v *ui.Visit, a url.Values, d *ui.Dialog) error {
	if ch.harmful && !a.Has("cursor") {
		d.Retype = ch.verb
	}
	if v.Confirms() {
		return nil
	}
	runs, rest, err := countMatching(v, a)
	if err != nil {
		return err
	}
	d.Title, d.Text = ch.label()+": "+show.Plural(len(runs), "matching run"), strings.TrimSpace(a.Get("so-far")+" "+d.Text)
	if rest != "" {
		d.Text += " More runs may match. The next dialog asks about them."
	}
	d.Fields = append(d.Fields, shownFields(runs, rest)...)
	if !ch.leavesWork() {
		return nil
	}
	return ch.warnOfWorkLeft(v, runs, d)
}

// changeMatching changes the runs that a dialog has counted, if they still match its filter.
func (ch runChange) changeMatching(v *ui.Visit, a url.Values, count *runTally, change func(client.RunID)) (ui.Outcome, error) {
	shown, err := shownIn(a)
	if err != nil {
		return ui.Outcome{}, err
	}
	ifShown := func(ctx context.Context, run client.RunID) error {
		switch has, err := shown.has(ctx, v.Client, run); {
		case err != nil:
			count.add(run, explain.SkipIfNeedless(ctx, v.Client, run, err, nil))
		case has:
			change(run)
		case !shown.isInRest(run):
			count.add(run, errNotShown)
		}
		return nil // the tally has the errors
	}
	began, next := time.Now(), ""
	for page, err := range v.Client.Batch(v.Ctx, a.Get("filter"), client.BatchOptions{Cursor: a.Get("cursor")}, ifShown) {
		if err = cmp.Or(err, v.Ctx.Err()); err != nil {
			return ui.Outcome{}, event.Errorf(event.CodeOf(err), "%s Then the change stopped: %s", count.text(ch.done), explain.ErrorText(err))
		}
		if n := len(page.Results); n > 0 && shown.isInRest(page.Results[n-1].Run.RunID) {
			next = shown.rest
			break
		}
		if time.Since(began) > batchTime {
			next = page.Cursor
			break
		}
	}
	if next == "" {
		return count.outcome(ch.done)
	}
	rest := url.Values{"filter": {a.Get("filter")}, "cursor": {next}, "note": {a.Get("note")}, "so-far": {count.text(ch.done) + " More runs match."}}
	return ui.Outcome{Text: count.text(ch.done), Next: ui.Ask("runs."+ch.verb, rest)}, nil
}

// countMatching returns the first runs that match the arguments' filter, and the cursor of the others.
func countMatching(v *ui.Visit, a url.Values) (runs []client.Run, rest string, _ error) {
	began := time.Now()
	o := client.ListOptions{Page: runsInPage, Cursor: a.Get("cursor"), Consistency: client.Linearizable}
	for page, err := range v.Client.RunPages(v.Ctx, a.Get("filter"), o) {
		if err != nil {
			return nil, "", err
		}
		runs, rest = append(runs, page.Runs...), page.Cursor
		if len(runs) >= runsCounted || time.Since(began) > ui.CountTime {
			break
		}
	}
	return runs, rest, nil
}

// shownFields returns the hidden fields in which a dialog keeps its runs. A run that a failure has paused is kept as
// NUMBER.ADVANCE, because it has the same number if it continues and fails again. Any other run is kept as NUMBER.0.
func shownFields(runs []client.Run, rest string) []ui.Field {
	words := make([]string, len(runs))
	for i, r := range runs {
		var advance uint64
		if r.Paused && (r.Fault != "" || r.Failing != nil) {
			advance = r.Advance
		}
		words[i] = fmt.Sprintf("%d.%d", r.Number, advance)
	}
	return []ui.Field{{Name: "shown", Value: strings.Join(words, " "), Hidden: true}, {Name: "rest", Value: rest, Hidden: true}}
}

// shownRuns has the runs that a dialog has counted.
type shownRuns struct {
	advances map[uint64]uint64 // by run number; nil: the request comes from no dialog, and takes all runs
	oldest   uint64            // the lowest number
	rest     string            // the cursor of the runs that the dialog has not counted
}

func shownIn(a url.Values) (s shownRuns, _ error) {
	if !a.Has("shown") {
		return s, nil
	}
	s = shownRuns{advances: map[uint64]uint64{}, oldest: math.MaxUint64, rest: a.Get("rest")}
	for word := range strings.FieldsSeq(a.Get("shown")) {
		var number, advance uint64
		if _, err := fmt.Sscanf(word, "%d.%d", &number, &advance); err != nil {
			return s, event.Errorf(event.CodeInvalid, "shown run %q: must be NUMBER.ADVANCE", word)
		}
		s.advances[number], s.oldest = advance, min(s.oldest, number)
	}
	return s, nil
}

// isInRest reports whether a run belongs to the next dialog. Lists have the highest number first.
func (s shownRuns) isInRest(run client.RunID) bool { return s.rest != "" && run.Number < s.oldest }

// has reports whether the dialog has counted the run in its present state.
func (s shownRuns) has(ctx context.Context, c *client.Client, run client.RunID) (bool, error) {
	advance, counted := s.advances[run.Number]
	if advance == 0 {
		return counted || s.advances == nil, nil
	}
	r, err := c.Run(ctx, run, client.Linearizable)
	return r.Advance == advance, err
}
