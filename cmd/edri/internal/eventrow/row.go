package eventrow

import (
	"encoding/json"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// Names are the columns, in their order.
var Names = []string{
	"position", "stream", "revision", "type", "id", "source", "subject", "correlation", "actor", "cause",
	"time", "stamp", "extensions", "data", "bytes",
}

// Data returns the columns data and bytes. At most one of them is not nil. The column data has only
// valid JSON in UTF-8, so no event makes a function of JSON fail.
func Data(e *event.Recorded) (text, other []byte) {
	return Split(func(data []byte) bool { return utf8.Valid(data) && json.Valid(data) }, e.DataContentType, e.Data)
}

// Split is Data for a caller that has not decoded the event, and has its own test for valid JSON in UTF-8.
func Split[T string | []byte](isValid func([]byte) bool, contentType T, data []byte) (text, other []byte) {
	if event.IsJSONType(contentType) && isValid(data) {
		return data, nil
	}
	return nil, data
}

// Correlation returns the column correlation, or "".
func Correlation(e *event.Recorded) string {
	value, ok := e.Extensions[event.AttrCorrelation]
	if !ok {
		return ""
	}
	return value.String()
}

// Extensions returns the column extensions, a JSON object, or nil. The object also has the attributes
// without a column: dataschema, edriorigin, and a datacontenttype other than application/json.
func Extensions(e *event.Recorded) []byte {
	members := map[string]any{}
	for name, value := range e.Extensions {
		members[name] = plain(value)
	}
	if e.NamesOrigin() {
		delete(members, event.AttrOrigin) // it would pass for the server's word
	}
	if e.Origin != "" {
		members[event.AttrOrigin] = e.Origin
	}
	if e.DataSchema != "" {
		members["dataschema"] = e.DataSchema
	}
	if e.DataContentType != "" && e.DataContentType != "application/json" {
		members["datacontenttype"] = e.DataContentType
	}
	if len(members) == 0 {
		return nil
	}
	text, _ := json.Marshal(members) // texts, integers and booleans never fail
	return text
}

func plain(value event.Value) any {
	if b, ok := value.AsBool(); ok {
		return b
	}
	if n, ok := value.AsInteger(); ok {
		return n
	}
	return value.String()
}
