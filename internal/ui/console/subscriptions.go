package console

import (
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
)

const (
	// subscriptionsSearched is how many subscriptions a page reads at most to find some of them.
	subscriptionsSearched = 1000
	pendingShown          = 20
	deadLettersShown      = 100 // one answer of the node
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
	return s.Error != "" || s.Dead > 0 || s.Blocked || s.Paused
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
	return l.page(v, rowsOf(subscriptions, newSubscriptionState), more), err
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
	NextDead    string
	DeadErr     error
	DeadRange   listFrame
}

type pendingRow struct {
	client.PendingEvent
	State string // empty: it waits for Next
}

// BacksOff reports whether the event waits only for the time of its next attempt.
func (p pendingRow) BacksOff() bool { return p.State == "" }

// deadGroup has the dead letters whose last attempts failed alike.
type deadGroup struct {
	Gist    string
	Reason  string // of the first
	Letters []client.DeadLetter
	Args    []any // name the letters for an action
}

func loadSubscription(v *visit) (any, error) {
	s, err := v.client.SubscriptionBacklog(v.ctx, v.query.Get("name"), pendingShown, client.Linearizable)
	if err != nil {
		return nil, err
	}
	v.Title = s.Name
	p := &subscriptionPage{subscriptionState: newSubscriptionState(s), Settings: explain.SubscriptionSettings(s)}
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
	}
	return p, nil
}

func (p *subscriptionPage) loadDeadLetters(v *visit) error {
	after, err := numberOf(v.query, "after")
	if err != nil {
		return err
	}
	within, err := timeRangeOf(v.query)
	if err != nil {
		return err
	}
	read := 0
	for d, err := range v.client.DeadLettersAfter(v.ctx, p.Name, event.Position(after), client.Linearizable) {
		if err != nil {
			return err
		}
		read++
		if within.has(d.Stamp) {
			p.addDeadLetter(d)
		}
		if p.DeadShown == deadLettersShown || read == listWindow {
			if p.Dead > read {
				p.NextDead = d.Position.String()
			}
			break
		}
	}
	slices.SortStableFunc(p.Groups, func(a, b *deadGroup) int { return len(b.Letters) - len(a.Letters) })
	return nil
}

func (p *subscriptionPage) addDeadLetter(d client.DeadLetter) {
	reason := ""
	if n := len(d.Attempts); n > 0 {
		reason = d.Attempts[n-1].Reason
	}
	gist := explain.Gist(reason)
	i := slices.IndexFunc(p.Groups, func(g *deadGroup) bool { return g.Gist == gist })
	if i < 0 {
		i = len(p.Groups)
		p.Groups = append(p.Groups, &deadGroup{Gist: gist, Reason: reason, Args: []any{"name", p.Name}})
	}
	g := p.Groups[i]
	g.Letters = append(g.Letters, d)
	g.Args = append(g.Args, "position", d.Position)
	p.DeadShown++
}
