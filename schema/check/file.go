package check

import (
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

const (
	// MaxTypes is how many event types a file may have.
	MaxTypes = 1000
	// maxFileSchemas bounds the schemas of all types together, where one that several types refer
	// to counts for each. It bounds the time to compile a file.
	maxFileSchemas = 50_000
)

// File is a types file: a set of event types that belong together.
type File struct {
	// Set is the name of the set. To apply a file replaces all types of its set.
	Set string
	// Types are the event types, in the order of their names.
	Types []*Type
	// Closed are beginnings of types: one that begins so is refused unless it is registered.
	Closed []string
}

// Parse reads a types file in YAML, or JSON. Name is that of the file: errors begin with it and
// with the line. They are *event.Error, invalid or too_large.
//
//	set: shop
//	types:
//	  order.seen:   {data: {type: object}}
//	  order.place:  {kind: request, data: {$ref: "#/schemas/Order"}, response: {type: object}}
//	  order.price:  {kind: request, recorded: false}
//	  chat.session: {kind: tunnel, kept: true}
//	closed: [order.]
//	schemas:
//	  Order: {type: object, required: [items], properties: {items: {type: array}}}
func Parse(name string, text []byte) (*File, error) {
	d, v, err := parseText(name, text)
	if err != nil {
		return nil, err
	}
	f, err := parseFile(v)
	if err != nil {
		return nil, d.located(err)
	}
	return f, nil
}

func parseFile(v any) (*File, error) {
	root, err := members("", v, "set", "types", "closed", "schemas")
	if err != nil {
		return nil, err
	}
	f := &File{}
	if f.Set, err = nameOf("/set", root["set"]); err != nil {
		return nil, err
	}
	if f.Closed, err = parseClosed(root["closed"]); err != nil {
		return nil, err
	}
	schemas, err := readShared(root["schemas"])
	if err != nil {
		return nil, err
	}
	types, err := members("/types", root["types"])
	if err != nil {
		return nil, err
	}
	if len(types) > MaxTypes {
		return nil, faultf("/types", "has %d types, at most %d are allowed", len(types), MaxTypes)
	}
	count := 0
	for _, name := range slices.Sorted(maps.Keys(types)) {
		t, err := newType("/types/"+escapePointer(name), name, types[name], schemas)
		if err != nil {
			return nil, err
		}
		count += t.forData.size() + t.forResponse.size()
		if count > maxFileSchemas {
			return nil, faultf("/types/"+escapePointer(name), "refers to too many schemas: all types together have more than %d", maxFileSchemas)
		}
		f.Types = append(f.Types, t)
	}
	return f, checkUnused(f.Types, schemas)
}

// members returns the members of an object, nil for null. If names are given, it may have no others.
func members(place string, v any, names ...string) (map[string]any, error) {
	object, ok := v.(map[string]any)
	if !ok && v != nil {
		return nil, faultf(place, "must be names with their values")
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		if len(names) > 0 && !slices.Contains(names, name) {
			return nil, faultf(place+"/"+escapePointer(name), "is unknown; there are %s", strings.Join(names, ", "))
		}
	}
	return object, nil
}

func nameOf(place string, v any) (string, error) {
	name, ok := v.(string)
	if !ok && v != nil {
		return "", faultf(place, "must be a name; a number or date needs quotes")
	}
	if err := event.CheckName("it", name); err != nil {
		return "", faultf(place, "is no name: %s", event.AsError(err).Message)
	}
	return name, nil
}

// typeName returns the name of an event type, or a beginning of such names.
func typeName(place string, v any) (string, error) {
	name, err := nameOf(place, v)
	if err == nil && strings.HasPrefix(name, event.OwnTypePrefix) {
		return "", faultf(place, "begins with %s, as only events of edri itself do", event.OwnTypePrefix)
	}
	return name, err
}

func parseClosed(v any) (closed []string, err error) {
	list, ok := v.([]any)
	if !ok && v != nil {
		return nil, faultf("/closed", "must be a list of beginnings of types")
	}
	for _, item := range list {
		prefix, err := typeName("/closed", item)
		if err != nil {
			return nil, err
		}
		closed = append(closed, prefix)
	}
	slices.Sort(closed)
	return slices.Compact(closed), nil
}

// checkUnused checks the schemas that no type refers to.
func checkUnused(types []*Type, all *shared) error {
	used := map[string]bool{}
	for _, t := range types {
		for name := range t.schemas {
			used[name] = true
		}
	}
	s := newSurvey(all, maxFileSchemas)
	for _, name := range slices.Sorted(maps.Keys(all.sources)) {
		if !used[name] {
			s.name(all.sources[name].root)
		}
	}
	return s.lookAtTargets(nil, nil)
}
