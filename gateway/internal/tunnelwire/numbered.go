package tunnelwire

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/schema"
)

const (
	// Protocol is the subprotocol that numbers the messages, so that a client can resume.
	Protocol = "edri.tunnel.1"
	// RestartProtocol is Protocol for a client that can take messages back.
	RestartProtocol = "edri.tunnel.2"
	// MaxNumberedMessage leaves room for the encoding of a message's data.
	MaxNumberedMessage = 2 * limits.MaxBody
)

// LastField is the parameter with the number of the last message that a client has.
const LastField = "last"

// Numbered is a message of the subprotocol, in either direction. docs/reference/web/sockets.md has the rules.
type Numbered struct {
	N          uint64          `json:"n,omitempty"`
	Data       json.RawMessage `json:"data,omitempty"`
	Text       *string         `json:"text,omitempty"`
	DataBase64 *[]byte         `json:"dataBase64,omitempty"`
	End        bool            `json:"end,omitempty"`
	Have       *uint64         `json:"have,omitempty"`
	Abort      bool            `json:"abort,omitempty"`
}

// Notice is a message of the subprotocol that only the gateway sends.
type Notice struct {
	N       uint64          `json:"n,omitempty"`
	File    json.RawMessage `json:"file,omitempty"`
	Restart *Restart        `json:"restart,omitempty"`
	Problem json.RawMessage `json:"problem,omitempty"`
}

// Restart tells a client to discard its last messages, because the handler's answer starts again.
type Restart struct {
	Count int `json:"count"`
}

// ErrNotNumbered is the error of a message that does not follow the subprotocol.
var ErrNotNumbered = event.Errorf(event.CodeInvalid, "a message must be a JSON object with have or abort, or with n and one of data, text, dataBase64 and end")

// ParseNumbered decodes and checks a client's message.
func ParseNumbered(text []byte) (m Numbered, _ error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if d.Decode(&m) != nil || len(bytes.TrimSpace(text[d.InputOffset():])) > 0 {
		return m, ErrNotNumbered
	}
	parts := 0
	for _, has := range []bool{m.Data != nil, m.Text != nil, m.DataBase64 != nil, m.End, m.Have != nil, m.Abort} {
		if has {
			parts++
		}
	}
	if parts != 1 || (m.N == 0) != (m.Have != nil || m.Abort) {
		return m, ErrNotNumbered
	}
	if size := len(m.Message().Data); size > limits.MaxBody {
		return m, event.TooLarge("message in bytes", int64(size), limits.MaxBody)
	}
	return m, nil
}

// Message returns the content as a handler gets it.
func (m Numbered) Message() schema.Message {
	switch {
	case m.Text != nil:
		return schema.Message{Kind: schema.MessageText, Data: []byte(*m.Text)}
	case m.DataBase64 != nil:
		return schema.Message{Kind: schema.MessageBytes, Data: *m.DataBase64}
	}
	return schema.Message{Kind: schema.MessageJSON, Data: m.Data}
}

// EncodeNumbered returns a handler's message in the subprotocol. Data that is not what its kind says goes as bytes.
func EncodeNumbered(m schema.Message) []byte {
	switch checkedKind(m) {
	case schema.MessageText:
		text := string(m.Data)
		return eventdata.JSON(Numbered{N: m.Number, Text: &text})
	case schema.MessageJSON:
		return eventdata.JSON(Numbered{N: m.Number, Data: m.Data})
	case schema.MessageFile:
		return eventdata.JSON(Notice{N: m.Number, File: m.Data})
	}
	data := append([]byte{}, m.Data...) // nil would be null
	return eventdata.JSON(Numbered{N: m.Number, DataBase64: &data})
}

// checkedKind returns the kind of a message, or MessageBytes if its data does not fit the kind.
func checkedKind(m schema.Message) schema.MessageKind {
	if !utf8.Valid(m.Data) || (m.Kind == schema.MessageJSON || m.Kind == schema.MessageFile) && !json.Valid(m.Data) {
		return schema.MessageBytes
	}
	return m.Kind
}
