package cehttp

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

const cePrefix = "Ce-" // as net/http writes it

// DecodeBinary reads an event in binary mode: attributes are headers that begin
// with ce-, the content type is datacontenttype, and the body is the data.
// Extensions are strings, since a header has no type.
func DecodeBinary(header http.Header, body []byte) (event.Event, error) {
	e := event.Event{DataContentType: header.Get("Content-Type")}
	if len(body) > 0 {
		e.Data = body
	}
	for key, values := range header {
		name, ok := strings.CutPrefix(key, cePrefix)
		if !ok {
			continue
		}
		name = strings.ToLower(name)
		if len(values) != 1 {
			return e, event.Errorf(event.CodeInvalid, "header ce-%s: given %d times; give it once", name, len(values))
		}
		value, err := DecodeHeader(name, values[0])
		if err != nil {
			return e, err
		}
		if err := setAttribute(&e, name, value); err != nil {
			return e, err
		}
	}
	if e.NamesOrigin() { // a copy is posted as it was read
		delete(e.Extensions, event.AttrOrigin)
		delete(e.Extensions, event.AttrRoute)
	}
	if err := e.Validate(); err != nil {
		return e, err
	}
	return e, nil
}

// serverAttributes are set by edri; an exported event that is imported has them.
var serverAttributes = []string{event.AttrStream, event.AttrPosition, event.AttrRevision, event.AttrStamp}

func setAttribute(e *event.Event, name, value string) error {
	if slices.Contains(serverAttributes, name) {
		return nil
	}
	switch name {
	case "specversion":
		if value != "1.0" {
			return event.Errorf(event.CodeInvalid, "specversion %q: must be 1.0", value)
		}
	case "id":
		e.ID = value
	case "source":
		e.Source = value
	case "type":
		e.Type = value
	case "subject":
		e.Subject = value
	case "dataschema":
		e.DataSchema = value
	case "time":
		t, err := time.Parse(time.RFC3339Nano, strings.ToUpper(value)) // t and z are as good as T and Z
		if err != nil {
			return event.Errorf(event.CodeInvalid, "time %q: must be in the form of RFC 3339, such as 2026-12-18T10:00:00Z", value)
		}
		e.Time = t
	case "datacontenttype":
		return event.Errorf(event.CodeInvalid, "header ce-datacontenttype %q: use the header Content-Type in binary mode", value)
	default:
		if e.Extensions == nil {
			e.Extensions = map[string]event.Value{}
		}
		e.Extensions[name] = event.String(value)
	}
	return nil
}

// DecodeHeader undoes the binding's percent-encoding, and before it the double quotes in
// which earlier versions of it write text with spaces.
func DecodeHeader(name, value string) (string, error) {
	decoded, err := url.PathUnescape(unquoteHeader(value))
	if err != nil || !utf8.ValidString(decoded) {
		return "", event.Errorf(event.CodeInvalid, "header ce-%s %q: is not percent-encoded UTF-8", name, value)
	}
	return decoded, nil
}

// unquoteHeader returns the text of a quoted string (RFC 9110, section 5.6.4), and any other
// value as it is.
func unquoteHeader(value string) string {
	if !strings.HasPrefix(value, `"`) {
		return value
	}
	text := make([]byte, 0, len(value))
	for i := 1; i < len(value); i++ {
		switch {
		case value[i] == '"' && i == len(value)-1:
			return string(text)
		case value[i] == '"':
			return value // more follows: it is no quoted string
		case value[i] == '\\' && i < len(value)-1:
			i++
		}
		text = append(text, value[i])
	}
	return value
}

// HiddenExtensions returns the names of the extensions that would pass for the server's attributes.
// copied: the event has come over a link.
func HiddenExtensions(e *event.Event, copied bool) []string {
	if copied || e.NamesOrigin() {
		return []string{event.AttrActor, event.AttrCause, event.AttrOrigin, event.AttrRoute}
	}
	return []string{event.AttrActor, event.AttrCause}
}

// EncodeBinary sets the headers of an event in binary mode, whose body is the event's data. The
// attributes are the same as in Recorded.AppendJSON.
func EncodeBinary(header http.Header, e *event.Recorded) {
	set := func(name, value string) {
		if value != "" {
			header.Set(cePrefix+name, EncodeHeader(value))
		}
	}
	hidden := HiddenExtensions(&e.Event, e.Origin != "")
	for name, value := range e.Extensions {
		if !slices.Contains(hidden, name) { // only the server's word counts
			set(name, value.String())
		}
	}
	set("specversion", "1.0")
	set("id", e.ID)
	set("source", e.Source)
	set("type", e.Type)
	set("subject", e.Subject)
	set("dataschema", e.DataSchema)
	if !e.Time.IsZero() {
		set("time", e.Time.UTC().Format(time.RFC3339Nano))
	}
	set(event.AttrStream, e.Stream)
	set(event.AttrPosition, e.Position.String())
	set(event.AttrRevision, e.Revision.String())
	set(event.AttrStamp, e.Stamp.UTC().Format(time.RFC3339Nano))
	set(event.AttrActor, e.Actor)
	set(event.AttrOrigin, e.Origin)
	set(event.AttrRoute, strings.Join(e.Route, ","))
	if e.Cause != 0 {
		set(event.AttrCause, e.Cause.String())
	}
	if e.DataContentType != "" || len(e.Data) > 0 {
		header.Set("Content-Type", cmp.Or(e.DataContentType, "application/json"))
	}
}

// EncodeHeader percent-encodes spaces, double quotes, percent signs and all bytes that are not printable ASCII.
func EncodeHeader(value string) string {
	odd := func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '%' }
	if !strings.ContainsFunc(value, odd) {
		return value
	}
	var text []byte
	for _, c := range []byte(value) {
		if odd(rune(c)) {
			text = fmt.Appendf(text, "%%%02X", c)
		} else {
			text = append(text, c)
		}
	}
	return string(text)
}
