package console

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/explain"
)

const (
	// subscriptionsSearched is how many subscriptions a page reads at most to find some of them.
	subscriptionsSearched = 1000
	pendingShown          = 20
)

func init() {
	addPage(page{Path: "subscriptions", Template: "subscriptions", Section: "subscriptions", Load: loadSubscriptions})
	addPage(page{Path: "subscription", Template: "subscription", Section: "subscriptions", Load: loadSubscription})
}

// subscriptionState is a subscription with its state in words.
type subscriptionState struct {
	client.SubscriptionInfo
	Status       status
	Error, Sends string
}

// subscriptionState is newSubscriptionState with the subscription's alarms.
func (h health) subscriptionState(s client.SubscriptionInfo) subscriptionState {
	row := newSubscriptionState(s)
	row.Status = h.withAlarm("subscription", s.Name, row.Status)
	return row
}

func newSubscriptionState(s client.SubscriptionInfo) subscriptionState {
	row := subscriptionState{s, status{explain.SubscriptionState(s), "bad"}, explain.SubscriptionError(s), explain.TargetText(s.Target)}
	switch {
	case s.Paused:
		row.Status.Tone = "warn"
	case s.Blocked || s.TargetError != "":
	case row.Error != "" && s.Pending > 0:
		row.Status = status{"failing", "warn"}
	case s.Members == 0 && s.Target.IsZero():
		row.Status = status{"no member", ""}
	default:
		row.Status.Tone = "good"
	}
	return row
}

// NeedsCare reports whether the status says that something is wrong.
func (s subscriptionState) NeedsCare() bool { return s.Status.Tone == "warn" || s.Status.Tone == "bad" }

func (s subscriptionState) isTroubled() bool {
	return s.Error != "" || s.Dead > 0 || s.NeedsCare()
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
