package tunnelwire

import (
	"encoding/base64"
	"encoding/json"
	"mime"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/schema"
)

// FrameHeader has the number of a message that a client posts, and ";end" for the end of its input.
const FrameHeader = "Edri-Frame"

// EventOf returns a handler's message as a server-sent event.
func EventOf(m schema.Message) []byte {
	id := strconv.FormatUint(m.Number, 10)
	switch checkedKind(m) {
	case schema.MessageText, schema.MessageJSON:
		return AppendEvent(nil, "", id, string(m.Data))
	case schema.MessageFile:
		return AppendEvent(nil, "file", id, string(m.Data))
	}
	return AppendEvent(nil, "bytes", id, base64.StdEncoding.EncodeToString(m.Data))
}

// dataLines keeps a text inside its event. The format has no way to send a carriage return.
var dataLines = strings.NewReplacer("\r\n", "\ndata: ", "\r", "\ndata: ", "\n", "\ndata: ")

// AppendEvent appends a server-sent event. The name may be empty.
func AppendEvent(b []byte, name, id, data string) []byte {
	if name != "" {
		b = append(b, "event: "+name+"\n"...)
	}
	return append(b, "id: "+id+"\ndata: "+dataLines.Replace(data)+"\n\n"...)
}

// ParseFrame returns the message of a POST, or only its number if it ends the input.
func ParseFrame(header, contentType string, body []byte) (m schema.Message, end bool, err error) {
	number, end := strings.CutSuffix(strings.ReplaceAll(header, " ", ""), ";end")
	if m.Number, err = strconv.ParseUint(number, 10, 64); err != nil || m.Number == 0 {
		return m, false, event.Errorf(event.CodeInvalid, `the header %s must have the message's number, from 1, such as "3", or "4;end" to end the input`, FrameHeader)
	}
	media, _, _ := mime.ParseMediaType(contentType)
	switch m.Data = body; {
	case len(body) > limits.MaxBody:
		err = event.TooLarge("message in bytes", int64(len(body)), limits.MaxBody)
	case end && len(body) > 0:
		err = event.Errorf(event.CodeInvalid, "the end of the input must have no body")
	case end:
	case media != "" && event.IsJSONType(media):
		m.Kind = schema.MessageJSON
		if !json.Valid(body) || !utf8.Valid(body) {
			err = event.Errorf(event.CodeInvalid, "the body is not valid JSON in UTF-8")
		}
	case strings.HasPrefix(media, "text/"):
		m.Kind = schema.MessageText
		if !utf8.Valid(body) {
			err = event.Errorf(event.CodeInvalid, "the body is not UTF-8")
		}
	}
	return m, end, err
}
