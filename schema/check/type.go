package check

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// MaxTypeBytes is the size of the largest encoded type, the schemas that it refers to included.
const MaxTypeBytes = 256 << 10

// Type is an event type with the schemas of its data. It does not change, and any number of
// goroutines may use it.
type Type struct {
	name, kind       string
	unrecorded, kept bool

	data, response any            // schemas as they were written; nil: there is none
	schemas        map[string]any // those that the two refer to, by name

	forData, forResponse *part // nil: there is no schema
}

// Name returns the type of the events.
func (t *Type) Name() string { return t.name }

// Kind returns event.KindNotification, event.KindRequest or event.KindTunnel.
func (t *Type) Kind() string { return t.kind }

// Recorded reports whether the events enter the history; requests may stay out of it.
func (t *Type) Recorded() bool { return !t.unrecorded }

// Kept reports whether the messages of a tunnel are events in the history.
func (t *Type) Kept() bool { return t.kept }

// parts returns the schemas that the type has, by inData and inResponse.
func (t *Type) parts() map[string]*part {
	parts := map[string]*part{inData: t.forData, inResponse: t.forResponse}
	maps.DeleteFunc(parts, func(_ string, p *part) bool { return p == nil })
	return parts
}

// Members of a type, in a file and in its encoding.
const (
	inName     = "name"
	inKind     = "kind"
	inRecorded = "recorded"
	inKept     = "kept"
	inData     = "data"
	inResponse = "response"
	inSchemas  = "schemas"
)

// newType makes a type of its members, which stand at a place of their document.
func newType(place, name string, v any, schemas *shared) (*Type, error) {
	m, err := members(place, v, inKind, inData, inResponse, inRecorded, inKept)
	if err != nil {
		return nil, err
	}
	t := &Type{data: m[inData], response: m[inResponse], schemas: map[string]any{}}
	if t.name, err = typeName(place, name); err != nil {
		return nil, err
	}
	if t.kind, err = parseKind(place, m); err != nil {
		return nil, err
	}
	recorded, err := parseFlag(place, m, inRecorded, true)
	if err != nil {
		return nil, err
	}
	t.unrecorded = !recorded
	if t.kept, err = parseFlag(place, m, inKept, false); err != nil {
		return nil, err
	}
	if t.forData, err = t.compile(place, inData, t.data, schemas); err != nil {
		return nil, err
	}
	if t.forResponse, err = t.compile(place, inResponse, t.response, schemas); err != nil {
		return nil, err
	}
	if size := len(t.Encode()); size > MaxTypeBytes {
		return nil, faultf(place, "has %d bytes with its schemas, at most %d are allowed", size, MaxTypeBytes)
	}
	return t, nil
}

// parseKind returns the kind of a type, and checks that its members belong to it.
func parseKind(place string, m map[string]any) (string, error) {
	kind, given := m[inKind]
	if !given {
		kind = event.KindNotification
	}
	kinds := []string{event.KindNotification, event.KindRequest, event.KindTunnel}
	name, _ := kind.(string)
	if !slices.Contains(kinds, name) {
		return "", faultf(place+"/"+inKind, "must be one of %s", strings.Join(kinds, ", "))
	}
	for member, owner := range map[string]string{inResponse: event.KindRequest, inRecorded: event.KindRequest, inKept: event.KindTunnel} {
		if _, given := m[member]; given && name != owner {
			return "", faultf(place+"/"+member, "belongs to a %s, and this is a %s", owner, name)
		}
	}
	return name, nil
}

func parseFlag(place string, m map[string]any, name string, byDefault bool) (bool, error) {
	v, given := m[name]
	if !given {
		return byDefault, nil
	}
	if err := isBool(v); err != nil {
		return false, &fault{place + "/" + name, err}
	}
	return v.(bool), nil
}

func (t *Type) compile(place, member string, schema any, schemas *shared) (*part, error) {
	if schema == nil {
		return nil, nil
	}
	p, err := compilePart(place+"/"+member, t.name+"."+member, schema, schemas)
	if err != nil {
		return nil, err
	}
	for _, target := range p.targets {
		if s := target.source; s.named {
			t.schemas[s.label] = s.root.written
		}
	}
	return p, nil
}

// CheckData returns an error unless the data of an event fits the type's schema: an *Error, or an
// *event.Error if it is no JSON, or too deep or costly to check. Data whose content type is not
// JSON passes, as all data does if the type has no schema. An empty content type means JSON.
func (t *Type) CheckData(contentType string, data []byte) error {
	return t.forData.check(contentType, data)
}

// CheckResponse is CheckData for the response to a request. A problem (RFC 9457) passes too.
func (t *Type) CheckResponse(contentType string, data []byte) error {
	if event.IsProblemType(contentType) {
		return nil
	}
	return t.forResponse.check(contentType, data)
}

// Encode returns the type as JSON, with the schemas that it refers to. The bytes are the same for
// the same type, in every version of edri, and Decode reads them.
func (t *Type) Encode() []byte {
	m := t.members()
	m[inName] = t.name
	if len(t.schemas) > 0 {
		m[inSchemas] = t.schemas
	}
	return appendJSON(nil, m)
}

// Bundle is Encode for programs that read schemas or embed them in another document. The schemas mean the
// same, but are of draft 2020-12 and have no $id, anchors or definitions. Every reference is
// #/schemas/NAME, and the member schemas has all targets. A definition gets a name such as
// order.placed.data.Address, so the types of a file can share one list of schemas.
func (t *Type) Bundle() []byte {
	m := t.members()
	m[inName] = t.name
	for member, p := range t.parts() {
		m[member] = p.schema
	}
	if schemas := t.bundled(); len(schemas) > 0 {
		m[inSchemas] = schemas
	}
	return appendJSON(nil, m)
}

// bundled returns the targets of all references, as the bundle has them.
func (t *Type) bundled() map[string]any {
	schemas := map[string]any{}
	for _, p := range t.parts() {
		maps.Copy(schemas, p.bundle)
	}
	return schemas
}

// members returns the type as a file has it.
func (t *Type) members() map[string]any {
	m := map[string]any{inKind: t.kind}
	if t.unrecorded {
		m[inRecorded] = false
	}
	if t.kept {
		m[inKept] = true
	}
	if t.data != nil {
		m[inData] = t.data
	}
	if t.response != nil {
		m[inResponse] = t.response
	}
	return m
}

// Decode is the inverse of Encode. It refuses all other bytes.
func Decode(b []byte) (*Type, error) {
	if len(b) > MaxTypeBytes {
		return nil, event.TooLarge("encoded type in bytes", int64(len(b)), MaxTypeBytes)
	}
	v, err := decode(b, maxFileLevels)
	if err != nil {
		return nil, err
	}
	t, err := decodeType(v)
	if f, ok := errors.AsType[*fault](err); ok {
		return nil, event.Errorf(event.CodeInvalid, "encoded type: %v", f)
	}
	if err == nil && !bytes.Equal(t.Encode(), b) {
		return nil, event.Errorf(event.CodeInvalid, "encoded type %s: its bytes are not those that Encode makes", quote(t.name))
	}
	return t, err
}

func decodeType(v any) (*Type, error) {
	m, ok := v.(map[string]any)
	if !ok {
		return nil, faultf("", "must be an object")
	}
	schemas, err := readShared(m[inSchemas])
	if err != nil {
		return nil, err
	}
	name, err := nameOf("/"+inName, m[inName])
	if err != nil {
		return nil, err
	}
	delete(m, inName)
	delete(m, inSchemas)
	return newType("", name, m, schemas)
}
