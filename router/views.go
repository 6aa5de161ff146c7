package router

import (
	"iter"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/views"
)

// The stored state of subscriptions and requests. Package views documents these types and the functions below in full.
type (
	Subscription = views.Subscription // a subscription's settings and progress
	Standing     = views.Standing     // the status of one event in one subscription
	DeadLetter   = views.DeadLetter   // an event that a subscription has stopped retrying
	Attempt      = views.Attempt      // a failed attempt to handle an event
	Request      = views.Request      // a request's deadline and responses
	RequestState = views.RequestState
)

// These are the states of a request.
const (
	RequestOpen     = views.RequestOpen
	RequestAnswered = views.RequestAnswered
	RequestExpired  = views.RequestExpired
)

// SubscriptionOf returns the subscription with the given name, or false if there is none.
func SubscriptionOf(v *core.View, name string) (Subscription, bool, error) {
	return views.SubscriptionOf(v, name)
}

// Subscriptions yields the subscriptions whose names have the given prefix, in the byte order of their names.
func Subscriptions(v *core.View, prefix, after string) iter.Seq2[Subscription, error] {
	return views.Subscriptions(v, prefix, after)
}

// Targets yields the subscriptions that send their events to a URL or a workflow.
func Targets(v *core.View) iter.Seq2[Subscription, error] {
	return views.Targets(v)
}

// Standings returns the delivery status of an event for each of the subscriptions that selects it.
func Standings(v *core.View, subscriptions []Subscription, r *log.Record) (list []Standing, err error) {
	return views.Standings(v, subscriptions, r)
}

// Maker finds the subscription whose handler appended the event with the given id.
func Maker(v *core.View, list []Subscription, cause event.Position, id string) (*Subscription, error) {
	return views.Maker(v, list, cause, id)
}

// DeadOf returns up to limit dead letters of the subscription with this ID, in ascending order, starting after the
// given position.
func DeadOf(v *core.View, id uint64, after event.Position, limit int) (list []DeadLetter, more bool, err error) {
	return views.DeadOf(v, id, after, limit)
}

// Redrivable returns the positions of the dead letters that a redrive can deliver, at most as many as one redrive
// takes.
func Redrivable(v *core.View, name string, wanted []uint64, now int64) (positions []uint64, leftOut bool, _ error) {
	return views.Redrivable(v, name, wanted, now)
}

// RequestOf returns the request at a position.
func RequestOf(v *core.View, position event.Position) (q Request, known bool, err error) {
	return views.RequestOf(v, position)
}

// SentBefore checks whether a principal has already used the idempotency key of a request, which is given as an encoded
// edri.v1.SendRequest.
func SentBefore(v *core.View, principal string, send []byte) (event.Position, error) {
	return views.SentBefore(v, principal, send)
}

// CloseAttempt encodes the operation close_attempt, which answers a retried request whose work must not be done again.
func CloseAttempt(v *core.View, p event.Position, now int64) ([]byte, error) {
	return views.CloseAttempt(v, p, now)
}

// NoRequest returns the error for a request that is unknown, or that the caller may not see.
func NoRequest(p event.Position) error {
	return views.NoRequest(p)
}

// ResponseGone returns the error for a request that was answered, but whose response has since been deleted.
func ResponseGone(request event.Position) *event.Error {
	return views.ResponseGone(request)
}
