package gateway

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
	"github.com/edri-io/edri/internal/base/textfile"
)

const (
	contentForm  = "application/x-www-form-urlencoded"
	contentParts = "multipart/form-data"

	// maxFields is how many fields a request may have.
	maxFields = 1000
	// maxWrong limits the wrong fields that one answer reports.
	maxWrong = 20
)

// received gathers the fields of a request.
type received struct {
	route  *route
	fields fields
	wrong  invalid
}

// refuse records a wrong field, up to maxWrong.
func (g *received) refuse(pointer, detail string) {
	if len(g.wrong) < maxWrong {
		g.wrong = append(g.wrong, wrongField{pointer, detail})
	}
}

// add notes the values of a field, which must not be there yet.
func (g *received) add(name string, f field) {
	_, twice := g.fields[name]
	twice = twice || slices.Contains(g.route.ownNames(), name)
	for _, text := range f.texts {
		if !utf8.ValidString(text) {
			g.refuse(pointerTo(strings.ToValidUTF8(name, "?")), "is not UTF-8")
			return
		}
	}
	switch {
	case !utf8.ValidString(name):
		g.refuse("", "has a field whose name is not UTF-8")
	case twice:
		g.refuse(pointerTo(name), "is given twice")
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
		g.add(name, field{texts: values[name]})
	}
}

// ownNames returns the fields that the query and the body cannot set: those of the path and of from.
func (rt *route) ownNames() []string {
	names := slices.Clone(rt.wildcards)
	for _, s := range rt.from {
		names = append(names, s.field)
	}
	return names
}

// own returns the fields of the path, and those that the route takes from elsewhere.
func (rt *route) own(r *http.Request, user map[string]json.RawMessage) fields {
	own := fields{}
	for _, name := range rt.wildcards {
		own[name] = field{texts: []string{r.PathValue(name)}, inPath: true}
	}
	for _, s := range rt.from {
		if f, ok := s.of(r, user); ok {
			own[s.field] = f
		}
	}
	return own
}

// receive reads the fields of a request: of its path, its query and its body, and those that the route
// takes from elsewhere. wrong has those that cannot be used. files is nil unless the route takes files.
func (rt *route) receive(r *http.Request, user map[string]json.RawMessage, files *upload) (fields, invalid, error) {
	g := &received{route: rt, fields: rt.own(r, user)}
	for _, name := range rt.wildcards {
		if reason := reasonNoPart(r.PathValue(name)); reason != "" && !strings.Contains(rt.path, "{"+name+"...}") {
			g.refuse(pointerTo(name), reason)
		}
	}
	if files != nil {
		if err := g.addUpload(r, files); err != nil {
			return nil, nil, err
		}
	} else if !isRead(r) && r.Body != http.NoBody {
		if err := g.addBody(r); err != nil {
			return nil, nil, err
		}
	}
	err := g.addQuery(r)
	return g.fields, g.wrong, err
}

// isForm reports whether the fields of a request may come from an HTML form, which leaves out the boxes
// that are not ticked.
func isForm(r *http.Request) bool {
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return isRead(r) || strings.EqualFold(media, contentForm) || strings.EqualFold(media, contentParts)
}

// errMedia is the error of a body that is neither a form nor JSON.
var errMedia = refusal{http.StatusUnsupportedMediaType, "the body must be a form or JSON, and not compressed"}

// readBody reads a body that has no files.
func readBody(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxBody)) // the limit of a path with files is higher
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, event.TooLarge("body in bytes", max(r.ContentLength, large.Limit+1), large.Limit)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, refusal{http.StatusRequestTimeout, fmt.Sprintf("the body did not arrive within %v", bodyTime)}
	}
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "the body is incomplete")
	}
	return body, nil
}

func (g *received) addBody(r *http.Request) error {
	body, err := readBody(r)
	if err != nil || len(body) == 0 {
		return err
	}
	media, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	switch {
	case media == contentForm:
		values, err := url.ParseQuery(string(body))
		if err != nil {
			return event.Errorf(event.CodeInvalid, "form: %v", err)
		}
		g.addAll(values)
		return nil
	case media == contentParts:
		return g.addParts(multipart.NewReader(bytes.NewReader(body), parameters["boundary"]))
	case media != "" && event.IsJSONType(media):
		return g.addJSON(textfile.Unmark(body))
	}
	return errMedia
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
			g.refuse(pointerTo(part.FormName()), "is a file, but the route has no max_body")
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
	eachMember(body, func(name string, value []byte) { g.add(name, field{value: value}) })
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
			visit(textOf(bytes.TrimSpace(object[start:colon])), bytes.TrimSpace(object[colon+1:i]))
			start = i + 1
		}
	}
}
