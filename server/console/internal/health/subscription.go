package health

import (
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/explain"
)

// Subscription is a subscription with its state in words.
type Subscription struct {
	client.SubscriptionInfo
	Status       show.Status
	Error, Sends string
}

// Subscription is StateOf with the subscription's alarms.
func (h Report) Subscription(s client.SubscriptionInfo) Subscription {
	row := StateOf(s)
	row.Status = h.WithAlarm("subscription", s.Name, row.Status)
	return row
}

// StateOf puts the state of a subscription into words.
func StateOf(s client.SubscriptionInfo) Subscription {
	row := Subscription{s, show.Status{Text: explain.SubscriptionState(s), Tone: "bad"}, explain.SubscriptionError(s), explain.TargetText(s.Target)}
	switch {
	case s.Paused:
		row.Status.Tone = "warn"
	case s.Blocked || s.TargetError != "":
	case row.Error != "" && s.Pending > 0:
		row.Status = show.Status{Text: "failing", Tone: "warn"}
	case s.Members == 0 && s.Target.IsZero():
		row.Status = show.Status{Text: "no member", Tone: ""}
	default:
		row.Status.Tone = "good"
	}
	return row
}

// NeedsCare reports whether the status says that something is wrong.
func (s Subscription) NeedsCare() bool { return s.Status.Tone == "warn" || s.Status.Tone == "bad" }

// IsTroubled reports whether the subscription has an error or dead letters, or needs care.
func (s Subscription) IsTroubled() bool {
	return s.Error != "" || s.Dead > 0 || s.NeedsCare()
}
