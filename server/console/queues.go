package console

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
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// limitFields are named as the flags of edri queues set. The first two are for one key too.
var limitFields = []field{
	{Name: "at-once", Label: "At once"}, {Name: "rate", Label: "Rate", Hint: "permits in each span"},
	{Name: "at-once-per-key", Label: "At once for each key"}, {Name: "rate-per-key", Label: "Rate for each key"},
	{Name: "per", Label: "Span of the rates", Hint: "such as 1s or 1m"},
}

var keyFields = append([]field{{Name: "key", Label: "Key", Required: true}, {Name: "weight", Label: "Weight", Hint: "permits in each turn"}}, limitFields[:2]...)

// addQueues adds the section's pages and actions to a catalog.
func addQueues(catalog *Catalog) {
	catalog.AddPage(page{Path: "queues", Template: "queues", Section: "queues", Load: loadQueues})
	catalog.AddPage(page{Path: "queue", Template: "queue", Section: "queues", Load: loadQueue})
	addLimitsAction(catalog, "queue.set", "Change limits", limitFields, func(v *visit, a url.Values, l workflows.Limits, _ int) error {
		return v.client.SetQueue(v.ctx, a.Get("name"), l)
	})
	addLimitsAction(catalog, "queue.key", "Set a key", keyFields, func(v *visit, a url.Values, l workflows.Limits, weight int) error {
		return v.client.SetQueueKey(v.ctx, a.Get("name"), a.Get("key"), workflows.KeyLimits{AtOnce: l.AtOnce, Rate: l.Rate, Weight: weight})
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
		catalog.AddAction(action{
			Name: "queue." + c.verb, Label: c.label, Main: c.verb == "resume", Destructive: c.verb == "rm", Needs: needs(c.right, core.Queues),
			Ask: func(_ *visit, a url.Values) (dialog, error) {
				return dialog{Title: c.label + " " + a.Get("name"), Text: c.warning, Harmful: c.verb == "rm"}, nil
			},
			Command: func(a url.Values) string { return shell.Edri("queues "+c.verb, a.Get("name")).String() },
			Do: func(v *visit, a url.Values) (outcome, error) {
				o := outcome{Text: a.Get("name") + " is " + c.done + "."}
				if c.verb == "rm" {
					o.Go = link("queues")
				}
				return o, c.do(v.client, v.ctx, a.Get("name"))
			},
		})
	}
}

func addLimitsAction(catalog *Catalog, name, label string, fields []field, set func(v *visit, a url.Values, l workflows.Limits, weight int) error) {
	catalog.AddAction(action{
		Name: name, Label: label, Needs: needs(core.Define, core.Queues),
		Ask: func(v *visit, a url.Values) (dialog, error) {
			d := dialog{Title: label + " of " + a.Get("name"), Text: "An empty field stays as it is, and 0 removes a limit.", Fields: slices.Clone(fields)}
			if !v.confirms() {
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
		Do: func(v *visit, a url.Values) (outcome, error) {
			l, weight, err := limitsOf(a)
			if err == nil {
				err = set(v, a, l, weight)
			}
			return outcome{Text: a.Get("name") + " is set."}, err
		},
	})
}

// showLimits adds the present limits to a dialog. They are not the fields' values, because a limit that a person sets
// no longer follows the code.
func showLimits(d *dialog, v *visit, a url.Values) {
	key, forKey := a.Get("key"), d.Fields[0].Name == "key"
	if forKey {
		d.Fields[0].Value = key
	}
	q, err := v.client.Queue(v.ctx, a.Get("name"), key)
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
		n, wrong := numberOf(a, name)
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
	Status status
	Rules  string
	Waited time.Duration // by the oldest work
}

func newQueueRow(q workflows.QueueStatus) queueRow {
	row := queueRow{QueueStatus: q, Status: status{"active", "good"}, Rules: explain.QueueLimits(q.Limits)}
	if q.Waiting > 0 {
		row.Status, row.Waited = status{"at its limit", "busy"}, max(time.Since(q.Oldest), 0)
	}
	if q.Paused {
		row.Status = status{"paused", "warn"}
	}
	return row
}

// WaitingRuns returns the address of the runs that wait in the queue.
func (q queueRow) WaitingRuns() string {
	return link("runs", "filter", "waits_in = "+explain.FilterText(q.Name), "order", oldestFirst)
}

var queueListing = listing[queueRow]{
	noun: "queue",
	columns: []column[queueRow]{
		byValue("name", func(r queueRow) string { return r.Name }),
		byValue("state", func(r queueRow) string { return r.Status.Text }),
		byValue("permits", func(r queueRow) uint64 { return r.Held }),
		byValue("waiting", func(r queueRow) uint64 { return r.Waiting }),
		byValue("oldest", func(r queueRow) time.Duration { return r.Waited }),
	},
}

func loadQueues(v *visit) (any, error) {
	queues, err := v.client.Queues(v.ctx)
	return queueListing.page(v, rowsOf(queues, newQueueRow), false), err
}

func loadQueue(v *visit) (any, error) {
	q, err := v.client.Queue(v.ctx, v.query.Get("name"), "")
	v.Title = q.Name
	return newQueueRow(q), err
}
