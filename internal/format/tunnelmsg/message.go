package tunnelmsg

// Message is a message of a tunnel, for programs that do not know its Go type.
type Message struct {
	// Number counts the messages of one direction, from 1. Send ignores it.
	Number uint64
	Kind   MessageKind
	// Data has at most 1 MiB.
	Data []byte
}

// MessageKind says what the data of a Message is.
type MessageKind uint8

// The kinds of messages.
const (
	MessageBytes MessageKind = iota
	MessageText              // UTF-8
	MessageJSON
	// MessageFile is a File as JSON. Only a receiver of Message gets it as a message.
	MessageFile
)

// File describes the bytes that follow it in a tunnel.
type File struct {
	Name string `json:"name,omitempty"`
	// Type is a media type, such as image/png.
	Type string `json:"type,omitempty"`
	// Size is in bytes; 0: not known.
	Size int64 `json:"size,omitempty"`
}
