package subscriptions

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

const (
	pendingShown = 20
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "subscriptions", Template: "subscriptions", Section: "subscriptions", Load: loadSubscriptions})
	catalog.AddPage(ui.Page{Path: "subscription", Template: "subscription", Section: "subscriptions", Load: loadSubscription})
	addSubscriptionActions(catalog)
}

var subscriptionListing = ui.Listing[health.Subscription]{
	Noun:   "subscription",
	Cursor: func(r health.Subscription) string { return r.Name },
	Columns: []ui.Column[health.Subscription]{
		ui.ByValue("name", func(r health.Subscription) string { return r.Name }),
		ui.ByValue("state", func(r health.Subscription) string { return r.Status.Text }),
		ui.ByValue("behind", func(r health.Subscription) uint64 { return r.Behind }),
		ui.ByValue("pending", func(r health.Subscription) int { return r.Pending }),
		ui.ByTime("oldest", func(r health.Subscription) time.Time { return r.OldestStamp }),
		ui.ByValue("dead", func(r health.Subscription) int { return r.Dead }),
	},
}

func loadSubscriptions(v *ui.Visit) (any, error) {
	l := subscriptionListing
	if v.Params.Get("show") == "troubled" {
		l.Keep = health.Subscription.IsTroubled
	}
	subscriptions, more, err := ui.Take(v.Client.SubscriptionsAfter(v.Ctx, v.Params.Get("prefix"), v.Params.Get("after"), client.Linearizable), ui.ListWindow)
	return l.Page(v, ui.RowsOf(subscriptions, v.Health().Subscription), more), err
}

type subscriptionPage struct {
	health.Subscription
	Settings explain.Facts
	Waiting  []pendingRow
	Losses   []ui.LossCard
	// Blocker is the oldest pending event if it fails or stops the subscription. BlockerType is its type.
	Blocker     *pendingRow
	BlockerType string
	Groups      []*deadGroup
	DeadShown   int
	DeadCut     bool // there was no time to count all dead letters
	NextDead    string
	DeadErr     error
	DeadRange   ui.ListFrame
	within      ui.TimeRange // of the dead letters
}

type pendingRow struct {
	client.PendingEvent
	State string // empty: it waits for Next
}

// BacksOff reports whether the event waits only for the time of its next attempt.
func (p pendingRow) BacksOff() bool { return p.State == "" }

func loadSubscription(v *ui.Visit) (any, error) {
	s, err := v.Client.SubscriptionBacklog(v.Ctx, v.Params.Get("name"), pendingShown, client.Linearizable)
	if err != nil {
		return nil, err
	}
	v.Title = s.Name
	p := &subscriptionPage{Subscription: v.Health().Subscription(s), Settings: explain.SubscriptionSettings(s)}
	p.Settings = slices.DeleteFunc(p.Settings, func(f explain.Fact) bool { return f.Name == "warning" || f.Name == "target error" }) // these are alarms
	p.Losses = v.Losses("subscription", s.Name)
	if s.Backlog != nil {
		for _, e := range s.Backlog.Pending {
			p.Waiting = append(p.Waiting, pendingRow{e, explain.PendingState(e)})
		}
	}
	if len(p.Waiting) > 0 && (s.Blocked || p.Waiting[0].Attempts > 0) {
		p.Blocker = &p.Waiting[0]
		if e, err := v.Client.Get(v.Ctx, p.Blocker.Position, client.ReadOptions{Consistency: client.AllowStale}); err == nil { // else it is hidden or deleted
			p.BlockerType = e.Type
		}
	}
	if s.Dead > 0 {
		p.DeadRange = ui.ListFrame{TimeLabel: "Gave up", Query: v.Params, Path: v.Request.URL.Path}
		p.DeadErr = p.loadDeadLetters(v)
		slices.SortStableFunc(p.Groups, func(a, b *deadGroup) int { return b.Count - a.Count })
	}
	return p, nil
}
