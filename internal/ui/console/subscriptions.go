package console

import (
	"slices"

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

type subscriptionList struct {
	Rows []subscriptionState
	Next string
}

func loadSubscriptions(v *visit) (any, error) {
	var list subscriptionList
	troubled, read, last := v.query.Get("show") == "troubled", 0, ""
	for s, err := range v.client.SubscriptionsAfter(v.ctx, v.query.Get("prefix"), v.query.Get("after"), client.Linearizable) {
		if err != nil {
			return nil, err
		}
		if len(list.Rows) == pageSize || read == subscriptionsSearched {
			list.Next = last
			break
		}
		read, last = read+1, s.Name
		if row := newSubscriptionState(s); !troubled || row.Error != "" || s.Dead > 0 || s.Blocked || s.Paused {
			list.Rows = append(list.Rows, row)
		}
	}
	return list, nil
}

type subscriptionPage struct {
	subscriptionState
	Settings explain.Facts
	Waiting  []pendingRow
	// Blocker is the oldest pending event if it fails or stops the subscription. BlockerType is its type.
	Blocker     *pendingRow
	BlockerType string
	Groups      []*deadGroup
	DeadShown   int
	NextDead    string
	DeadErr     error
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
	if s.Backlog != nil {
		for _, e := range s.Backlog.Pending {
			p.Waiting = append(p.Waiting, pendingRow{e, explain.PendingState(e)})
		}
	}
	if len(p.Waiting) > 0 && (s.Blocked || p.Waiting[0].Attempts > 0) {
		p.Blocker = &p.Waiting[0]
		if e, err := v.client.Get(v.ctx, p.Blocker.Position, client.ReadOptions{}); err == nil { // else it is hidden or deleted
			p.BlockerType = e.Type
		}
	}
	if s.Dead > 0 {
		p.DeadErr = p.loadDeadLetters(v)
	}
	return p, nil
}

func (p *subscriptionPage) loadDeadLetters(v *visit) error {
	after, err := numberOf(v.query, "after")
	if err != nil {
		return err
	}
	byGist := map[string]*deadGroup{}
	for d, err := range v.client.DeadLettersAfter(v.ctx, p.Name, event.Position(after), client.Linearizable) {
		if err != nil {
			return err
		}
		reason := ""
		if n := len(d.Attempts); n > 0 {
			reason = d.Attempts[n-1].Reason
		}
		gist := explain.Gist(reason)
		g := byGist[gist]
		if g == nil {
			g = &deadGroup{Gist: gist, Reason: reason, Args: []any{"name", p.Name}}
			byGist[gist] = g
			p.Groups = append(p.Groups, g)
		}
		g.Letters, g.Args = append(g.Letters, d), append(g.Args, "position", d.Position)
		if p.DeadShown++; p.DeadShown == deadLettersShown {
			if p.Dead > deadLettersShown {
				p.NextDead = d.Position.String()
			}
			break
		}
	}
	slices.SortStableFunc(p.Groups, func(a, b *deadGroup) int { return len(b.Letters) - len(a.Letters) })
	return nil
}
