package schema

import (
	"reflect"

	"github.com/edri-io/edri/event"
)

// Notification names an event type that expects no response. Its data has the Go type T.
type Notification[T any] string

// Request names an event type that expects a response. The request's data has the Go type Q, and
// the response's data the Go type A.
type Request[Q, A any] string

// Type is an event type with the Go types of its data: a Notification, a Request or a Tunnel.
type Type interface {
	// Describe returns the name, the kind and the Go types.
	Describe() Description
}

// Description is a Type without type parameters.
type Description struct {
	Name string
	Kind string // event.KindNotification, event.KindRequest or event.KindTunnel
	// Data and Response are the Go types of the data. Response is nil for a notification and a tunnel.
	Data, Response reflect.Type
}

var (
	_ Type = Notification[int]("")
	_ Type = Request[int, int]("")
)

// Event returns an event of the type with its data. The caller adds a source, and optionally a
// subject.
func (n Notification[T]) Event(data T) (event.Event, error) { return encode(string(n), data) }

// Data returns the data of an event of the type.
func (n Notification[T]) Data(e event.Event) (T, error) { return decode[T](string(n), e) }

// Describe implements Type.
func (n Notification[T]) Describe() Description {
	return Description{Name: string(n), Kind: event.KindNotification, Data: reflect.TypeFor[T]()}
}

// Event returns a request with its data. The caller adds a source, and optionally a subject.
func (r Request[Q, A]) Event(data Q) (event.Event, error) { return encode(string(r), data) }

// Data returns the data of a request.
func (r Request[Q, A]) Data(e event.Event) (Q, error) { return decode[Q](string(r), e) }

// Answer returns the event of a response, which has the type of the request with ".response" after it.
func (r Request[Q, A]) Answer(data A) (event.Event, error) {
	return encode(string(r)+".response", data)
}

// Response returns the data of a response to the request. It returns an error if the response is a
// problem (RFC 9457).
func (r Request[Q, A]) Response(e event.Event) (A, error) {
	if event.IsProblemType(e.DataContentType) {
		var none A
		return none, event.Errorf(event.CodeInvalid, "the response to %q is a problem", string(r))
	}
	return decode[A]("", e)
}

// Describe implements Type.
func (r Request[Q, A]) Describe() Description {
	return Description{Name: string(r), Kind: event.KindRequest, Data: reflect.TypeFor[Q](), Response: reflect.TypeFor[A]()}
}
