package console

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/explain"
)

const (
	pendingShown = 20
)

// addSubscriptions adds the section's pages and actions to a catalog.
func addSubscriptions(catalog *Catalog) {
	catalog.AddPage(page{Path: "subscriptions", Template: "subscriptions", Section: "subscriptions", Load: loadSubscriptions})
	catalog.AddPage(page{Path: "subscription", Template: "subscription", Section: "subscriptions", Load: loadSubscription})
	addSubscriptionActions(catalog)
}

var subscriptionListing = listing[subscriptionState]{
	noun:   "subscription",
	cursor: func(r subscriptionState) string { return r.Name },
	columns: []column[subscriptionState]{
		byValue("name", func(r subscriptionState) string { return r.Name }),
		byValue("state", func(r subscriptionState) string { return r.Status.Text }),
		byValue("behind", func(r subscriptionState) uint64 { return r.Behind }),
		byValue("pending", func(r subscriptionState) int { return r.Pending }),
		byTime("oldest", func(r subscriptionState) time.Time { return r.OldestStamp }),
		byValue("dead", func(r subscriptionState) int { return r.Dead }),
	},
}

func loadSubscriptions(v *visit) (any, error) {
	l := subscriptionListing
	if v.query.Get("show") == "troubled" {
		l.keep = subscriptionState.isTroubled
	}
	subscriptions, more, err := take(v.client.SubscriptionsAfter(v.ctx, v.query.Get("prefix"), v.query.Get("after"), client.Linearizable), listWindow)
	return l.page(v, rowsOf(subscriptions, v.health().subscriptionState), more), err
}

type subscriptionPage struct {
	subscriptionState
	Settings explain.Facts
	Waiting  []pendingRow
	Losses   []lossCard
	// Blocker is the oldest pending event if it fails or stops the subscription. BlockerType is its type.
	Blocker     *pendingRow
	BlockerType string
	Groups      []*deadGroup
	DeadShown   int
	DeadCut     bool // there was no time to count all dead letters
	NextDead    string
	DeadErr     error
	DeadRange   listFrame
	within      timeRange // of the dead letters
}

type pendingRow struct {
	client.PendingEvent
	State string // empty: it waits for Next
}

// BacksOff reports whether the event waits only for the time of its next attempt.
func (p pendingRow) BacksOff() bool { return p.State == "" }

func loadSubscription(v *visit) (any, error) {
	s, err := v.client.SubscriptionBacklog(v.ctx, v.query.Get("name"), pendingShown, client.Linearizable)
	if err != nil {
		return nil, err
	}
	v.Title = s.Name
	p := &subscriptionPage{subscriptionState: v.health().subscriptionState(s), Settings: explain.SubscriptionSettings(s)}
	p.Settings = slices.DeleteFunc(p.Settings, func(f explain.Fact) bool { return f.Name == "warning" || f.Name == "target error" }) // these are alarms
	p.Losses = v.losses("subscription", s.Name)
	if s.Backlog != nil {
		for _, e := range s.Backlog.Pending {
			p.Waiting = append(p.Waiting, pendingRow{e, explain.PendingState(e)})
		}
	}
	if len(p.Waiting) > 0 && (s.Blocked || p.Waiting[0].Attempts > 0) {
		p.Blocker = &p.Waiting[0]
		if e, err := v.client.Get(v.ctx, p.Blocker.Position, client.ReadOptions{Consistency: client.AllowStale}); err == nil { // else it is hidden or deleted
			p.BlockerType = e.Type
		}
	}
	if s.Dead > 0 {
		p.DeadRange = listFrame{TimeLabel: "Gave up", Query: v.query, Path: v.request.URL.Path}
		p.DeadErr = p.loadDeadLetters(v)
		slices.SortStableFunc(p.Groups, func(a, b *deadGroup) int { return b.Count - a.Count })
	}
	return p, nil
}
