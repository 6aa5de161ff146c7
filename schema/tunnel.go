package schema

import (
	"reflect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/tunnelmsg"
)

// Tunnel names an event type that opens a conversation between a caller and one handler. The opening
// event's data and the caller's messages have the Go type In, and the handler's messages the Go
// type Out.
//
// A []byte travels as bytes, a string as text, a Message as it is, and any other type as JSON.
type Tunnel[In, Out any] string

var _ Type = Tunnel[int, int]("")

// Describe implements Type.
func (t Tunnel[In, Out]) Describe() Description {
	data := reflect.TypeFor[In]()
	if data == reflect.TypeFor[Message]() {
		data = reflect.TypeFor[[]byte]()
	}
	return Description{Name: string(t), Kind: event.KindTunnel, Data: data}
}

// Message is a message of a tunnel, for programs that do not know its Go type.
type Message = tunnelmsg.Message

// MessageKind says what the data of a Message is.
type MessageKind = tunnelmsg.MessageKind

// The kinds of messages.
const (
	MessageBytes = tunnelmsg.MessageBytes
	MessageText  = tunnelmsg.MessageText // UTF-8
	MessageJSON  = tunnelmsg.MessageJSON
	// MessageFile is a File as JSON. Only a receiver of Message gets it as a message.
	MessageFile = tunnelmsg.MessageFile
)

// File describes the bytes that follow it in a tunnel.
type File = tunnelmsg.File
