package console

import (
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/explain"
)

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
