package receive

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/textfile"
)

// maxFields is how many fields a request may have.
const maxFields = 1000

// received gathers the fields of a request.
type received struct {
	route  *sitedef.Route
	fields eventdata.Fields
	wrong  eventdata.Invalid
}

// refuse records a wrong field, up to eventdata.MaxWrong.
func (g *received) refuse(pointer, detail string) {
	if len(g.wrong) < eventdata.MaxWrong {
		g.wrong = append(g.wrong, eventdata.WrongField{Pointer: pointer, Detail: detail})
	}
}

// add notes the values of a field, which must not be there yet.
func (g *received) add(name string, f eventdata.Field) {
	_, twice := g.fields[name]
	twice = twice || slices.Contains(g.route.OwnNames(), name)
	for _, text := range f.Texts {
		if !utf8.ValidString(text) {
			g.refuse(eventdata.PointerTo(strings.ToValidUTF8(name, "?")), "is not UTF-8")
			return
		}
	}
	switch {
	case !utf8.ValidString(name):
		g.refuse("", "has a field whose name is not UTF-8")
	case twice:
		g.refuse(eventdata.PointerTo(name), "is given twice")
	case len(g.fields) == maxFields:
		g.refuse("", fmt.Sprintf("has more than %d fields", maxFields))
	default:
		g.fields[name] = f
	}
}

func (g *received) addAll(values url.Values) {
	if len(values) == 0 {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		g.add(name, eventdata.Field{Texts: values[name]})
	}
}

// Fields reads the fields of a request: of its path, its query and its body, and those that the route
// takes from elsewhere. wrong has those that cannot be used. files is nil unless the route takes files.
func Fields(rt *sitedef.Route, r *http.Request, user map[string]json.RawMessage, files *Upload) (eventdata.Fields, eventdata.Invalid, error) {
	g := &received{route: rt, fields: rt.OwnFields(r, user)}
	for _, name := range rt.Wildcards {
		if reason := eventdata.WhyUnsafeInName(r.PathValue(name)); reason != "" && !strings.Contains(rt.Path, "{"+name+"...}") {
			g.refuse(eventdata.PointerTo(name), reason)
		}
	}
	if files != nil {
		if err := g.addUpload(r, files); err != nil {
			return nil, nil, err
		}
	} else if !headers.IsRead(r) && r.Body != http.NoBody {
		if err := g.addBody(r); err != nil {
			return nil, nil, err
		}
	}
	err := g.addQuery(r)
	return g.fields, g.wrong, err
}

// ErrMedia is the error of a body that is neither a form nor JSON.
var ErrMedia = problems.Refusal{Status: http.StatusUnsupportedMediaType, Detail: "the body must be a form or JSON, and not compressed"}

// Body reads a body that has no files.
func Body(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, limits.MaxBody)) // the limit of a path with files is higher
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, event.TooLarge("body in bytes", max(r.ContentLength, large.Limit+1), large.Limit)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, problems.Refusal{Status: http.StatusRequestTimeout, Detail: fmt.Sprintf("the body did not arrive within %v", limits.BodyTime)}
	}
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "the body is incomplete")
	}
	return body, nil
}

func (g *received) addBody(r *http.Request) error {
	body, err := Body(r)
	if err != nil || len(body) == 0 {
		return err
	}
	media, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	switch {
	case media == headers.ContentForm:
		values, err := url.ParseQuery(string(body))
		if err != nil {
			return event.Errorf(event.CodeInvalid, "form: %v", err)
		}
		g.addAll(values)
		return nil
	case media == headers.ContentParts:
		return g.addParts(multipart.NewReader(bytes.NewReader(body), parameters["boundary"]))
	case media != "" && event.IsJSONType(media):
		return g.addJSON(textfile.Unmark(body))
	}
	return ErrMedia
}

func (g *received) addParts(parts *multipart.Reader) error {
	values := url.Values{}
	for {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			g.addAll(values)
			return nil
		}
		if err != nil {
			return event.Errorf(event.CodeInvalid, "form: %v", err)
		}
		text, err := io.ReadAll(part)
		if err != nil {
			return event.Errorf(event.CodeInvalid, "form: %v", err)
		}
		if part.FileName() != "" {
			g.refuse(eventdata.PointerTo(part.FormName()), "is a file, but the route has no max_body")
			continue
		}
		values.Add(part.FormName(), string(text))
	}
}

// addJSON adds the members of an object.
func (g *received) addJSON(body []byte) error {
	if !utf8.Valid(body) {
		return event.Errorf(event.CodeInvalid, "the body is not UTF-8")
	}
	if !json.Valid(body) {
		return event.Errorf(event.CodeInvalid, "the body is not valid JSON: %v", json.Unmarshal(body, new(any)))
	}
	if body = bytes.TrimSpace(body); body[0] != '{' {
		return event.Errorf(event.CodeInvalid, "the body must be a JSON object")
	}
	eachMember(body, func(name string, value []byte) { g.add(name, eventdata.Field{Value: value}) })
	return nil
}

// eachMember calls visit for each member of an object, which must be valid JSON. json.Unmarshal would
// hide a name that appears twice, and json.Decoder allocates ten times for each member.
func eachMember(object []byte, visit func(name string, value []byte)) {
	depth, start, colon := 0, 1, 0
	for i := 1; i < len(object); i++ {
		switch c := object[i]; {
		case c == '"':
			for i++; object[i] != '"'; i++ {
				if object[i] == '\\' {
					i++
				}
			}
		case c == '{' || c == '[':
			depth++
		case depth > 0:
			if c == '}' || c == ']' {
				depth--
			}
		case c == ':':
			colon = i
		case (c == ',' || c == '}') && colon > start:
			visit(eventdata.TextOf(bytes.TrimSpace(object[start:colon])), bytes.TrimSpace(object[colon+1:i]))
			start = i + 1
		}
	}
}
