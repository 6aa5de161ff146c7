package queues

import (
	"cmp"
	"context"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// limitFields are named as the flags of edri queues set. The first two are for one key too.
var limitFields = []ui.Field{
	{Name: "at-once", Label: "At once"}, {Name: "rate", Label: "Rate", Hint: "permits in each span"},
	{Name: "at-once-per-key", Label: "At once for each key"}, {Name: "rate-per-key", Label: "Rate for each key"},
	{Name: "per", Label: "Span of the rates", Hint: "such as 1s or 1m"},
}

var keyFields = append([]ui.Field{{Name: "key", Label: "Key", Required: true}, {Name: "weight", Label: "Weight", Hint: "permits in each turn"}}, limitFields[:2]...)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "queues", Template: "queues", Section: "queues", Load: loadQueues})
	catalog.AddPage(ui.Page{Path: "queue", Template: "queue", Section: "queues", Load: loadQueue})
	addLimitsAction(catalog, "queue.set", "Change limits", limitFields, func(v *ui.Visit, a url.Values, l workflows.Limits, _ int) error {
		return v.Client.SetQueue(v.Ctx, a.Get("name"), l)
	})
	addLimitsAction(catalog, "queue.key", "Set a key", keyFields, func(v *ui.Visit, a url.Values, l workflows.Limits, weight int) error {
		return v.Client.SetQueueKey(v.Ctx, a.Get("name"), a.Get("key"), workflows.KeyLimits{AtOnce: l.AtOnce, Rate: l.Rate, Weight: weight})
	})
	for _, c := range []struct {
		verb, label, done, warning string
		right                      core.Verb
		do                         func(*client.Client, context.Context, string) error
	}{
		{"pause", "Pause", "paused", "Work that has a permit continues. All other work waits until you resume the queue.", core.Control, (*client.Client).PauseQueue},
		{"resume", "Resume", "resumed", "The waiting work begins as fast as the limits allow.", core.Control, (*client.Client).ResumeQueue},
		{"rm", "Delete", "deleted", "Its limits and the settings of its keys are lost. Code that names the queue creates it again.", core.Define, (*client.Client).DeleteQueue},
	} {
		catalog.AddAction(ui.Action{
			Name: "queue." + c.verb, Label: c.label, Main: c.verb == "resume", Destructive: c.verb == "rm", Needs: ui.Needs(c.right, core.Queues),
			Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
				return ui.Dialog{Title: c.label + " " + a.Get("name"), Text: c.warning, Harmful: c.verb == "rm"}, nil
			},
			Command: func(a url.Values) string { return shell.Edri("queues "+c.verb, a.Get("name")).String() },
			Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
				o := ui.Outcome{Text: a.Get("name") + " is " + c.done + "."}
				if c.verb == "rm" {
					o.Go = show.Link("queues")
				}
				return o, c.do(v.Client, v.Ctx, a.Get("name"))
			},
		})
	}
}

func addLimitsAction(catalog *ui.Catalog, name, label string, fields []ui.Field, set func(v *ui.Visit, a url.Values, l workflows.Limits, weight int) error) {
	catalog.AddAction(ui.Action{
		Name: name, Label: label, Needs: ui.Needs(core.Define, core.Queues),
		Ask: func(v *ui.Visit, a url.Values) (ui.Dialog, error) {
			d := ui.Dialog{Title: label + " of " + a.Get("name"), Text: "An empty field stays as it is, and 0 removes a limit.", Fields: slices.Clone(fields)}
			if !v.Confirms() {
				showLimits(&d, v, a)
			}
			return d, nil
		},
		Command: func(a url.Values) string {
			c := shell.Edri("queues set", a.Get("name"))
			for _, f := range fields {
				c = c.Flag(f.Name, strings.TrimSpace(a.Get(f.Name)))
			}
			return c.String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			l, weight, err := limitsOf(a)
			if err == nil {
				err = set(v, a, l, weight)
			}
			return ui.Outcome{Text: a.Get("name") + " is set."}, err
		},
	})
}

// showLimits adds the present limits to a dialog. They are not the fields' values, because a limit that a person sets
// no longer follows the code.
func showLimits(d *ui.Dialog, v *ui.Visit, a url.Values) {
	key, forKey := a.Get("key"), d.Fields[0].Name == "key"
	if forKey {
		d.Fields[0].Value = key
	}
	q, err := v.Client.Queue(v.Ctx, a.Get("name"), key)
	if err != nil {
		d.Text += " The present limits cannot be read: " + explain.ErrorText(err) + "."
		return
	}
	d.Text += " The queue's present limits: " + explain.QueueLimits(q.Limits) + "."
	for _, k := range q.Keys {
		if forKey && k.Limits != (workflows.KeyLimits{}) {
			d.Text += " The key " + k.Key + " has its own: " + explain.KeyLimits(k.Limits, q.Limits.Per) + "."
		}
	}
}

// limitsOf reads the fields of a change of limits.
func limitsOf(a url.Values) (l workflows.Limits, weight int, err error) {
	count := func(name string) int {
		n, wrong := ui.NumberOf(a, name)
		err = cmp.Or(err, wrong)
		if n == 0 && strings.TrimSpace(a.Get(name)) != "" {
			return workflows.NoLimit
		}
		return int(min(n, math.MaxInt32))
	}
	l = workflows.Limits{AtOnce: count("at-once"), AtOncePerKey: count("at-once-per-key"), Rate: count("rate"), RatePerKey: count("rate-per-key")}
	weight = count("weight")
	if per := strings.TrimSpace(a.Get("per")); per != "" && err == nil {
		if l.Per, err = event.ParseDuration(per); err != nil || l.Per <= 0 {
			err = event.Errorf(event.CodeInvalid, "per %q: must be a duration, such as 1s or 1m", per)
		}
	}
	return l, weight, err
}

// queueRow is a queue with the tone of its state.
type queueRow struct {
	workflows.QueueStatus
	Status show.Status
	Rules  string
	Waited time.Duration // by the oldest work
}

func newQueueRow(q workflows.QueueStatus) queueRow {
	row := queueRow{QueueStatus: q, Status: show.Status{Text: "active", Tone: "good"}, Rules: explain.QueueLimits(q.Limits)}
	if q.Waiting > 0 {
		row.Status, row.Waited = show.Status{Text: "at its limit", Tone: "busy"}, max(time.Since(q.Oldest), 0)
	}
	if q.Paused {
		row.Status = show.Status{Text: "paused", Tone: "warn"}
	}
	return row
}

// WaitingRuns returns the address of the runs that wait in the queue.
func (q queueRow) WaitingRuns() string {
	return show.Link("runs", "filter", "waits_in = "+explain.FilterText(q.Name), "order", ui.OldestFirst)
}

var queueListing = ui.Listing[queueRow]{
	Noun: "queue",
	Columns: []ui.Column[queueRow]{
		ui.ByValue("name", func(r queueRow) string { return r.Name }),
		ui.ByValue("state", func(r queueRow) string { return r.Status.Text }),
		ui.ByValue("permits", func(r queueRow) uint64 { return r.Held }),
		ui.ByValue("waiting", func(r queueRow) uint64 { return r.Waiting }),
		ui.ByValue("oldest", func(r queueRow) time.Duration { return r.Waited }),
	},
}

func loadQueues(v *ui.Visit) (any, error) {
	queues, err := v.Client.Queues(v.Ctx)
	return queueListing.Page(v, ui.RowsOf(queues, newQueueRow), false), err
}

func loadQueue(v *ui.Visit) (any, error) {
	q, err := v.Client.Queue(v.Ctx, v.Params.Get("name"), "")
	v.Title = q.Name
	return newQueueRow(q), err
}
