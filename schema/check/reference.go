package check

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// schemasPrefix begins the references to the schemas of a file, and componentsPrefix those in a
// schema from OpenAPI or AsyncAPI.
const (
	schemasPrefix    = "#/schemas/"
	componentsPrefix = "#/components/schemas/"
)

// maxURIBytes bounds a reference and an $id, also with its base before it.
const maxURIBytes = 1000

// noBase is the base of the references in a schema without an $id.
var noBase = &url.URL{Scheme: "edri", Host: "file", Path: "/"}

// source is a schema that stands in no other: the data or response of a type, or one under schemas.
type source struct {
	root  *node
	label string // begins the names of its parts in a bundle
	named bool   // it stands under schemas, and label is its name
	count int    // of the schemas in it
	// ids has its schemas by their $id; nil for an $id that different schemas have.
	ids map[string]*node
}

func readSource(place, label string, schema any) (*source, error) {
	s := &source{label: label, ids: map[string]*node{}}
	s.root = &node{written: schema, step: place, source: s, base: noBase}
	s.root.resource = s.root
	return s, s.root.read(0)
}

// shared is the part schemas of a file. A reference leads into its own source or into one of these,
// and nowhere else.
type shared struct {
	sources map[string]*source
	ids     map[string]*node // of all sources
}

func readShared(v any) (*shared, error) {
	schemas, err := members("/schemas", v)
	if err != nil {
		return nil, err
	}
	all := &shared{sources: map[string]*source{}, ids: map[string]*node{}}
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		if !isSchemaName(name) {
			return nil, faultf("/schemas/"+escapePointer(name), "must be named by 1 to 255 letters, digits, points, _ and -")
		}
		s, err := readSource("/schemas/"+name, name, schemas[name])
		if err != nil {
			return nil, err
		}
		s.named, all.sources[name] = true, s
		for id, n := range s.ids {
			register(all.ids, id, n)
		}
	}
	return all, nil
}

// isSchemaName reports whether name has only characters that need no escape in a reference.
func isSchemaName(name string) bool {
	return name != "" && len(name) <= 255 && !strings.ContainsFunc(name, needsEscape)
}

func needsEscape(c rune) bool {
	return (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z') && c != '.' && c != '_' && c != '-'
}

// register notes a schema under an $id or anchor. Generators repeat a schema with its $id wherever it
// is used, so only different schemas make a name ambiguous.
func register(names map[string]*node, name string, n *node) {
	first, taken := names[name]
	switch {
	case !taken:
		names[name] = n
	case first == nil || n == nil || !sameValue(first.written, n.written):
		names[name] = nil
	}
}

// identify reads the keywords that say how the others are read, and by which references find the schema.
func (n *node) identify() (err error) {
	schema := n.keywords()
	v, declared := schema["$schema"]
	if declared {
		if n.draft, err = parseDraft(v); err != nil {
			return n.fault("$schema", err)
		}
	}
	ignored := n.draft.ignoresBesideReference() && schema["$ref"] != nil && !declared
	if id, ok := schema["$id"].(string); ok && !ignored {
		id, anchor, _ := strings.Cut(id, "#")
		if id != "" {
			if n.base, err = resolveURI(n.resource.base, id); err != nil {
				return n.fault("$id", err)
			}
			n.resource = n
			register(n.source.ids, n.base.String(), n)
		}
		n.anchor(anchor) // as draft 7 has them
	}
	n.anchor(schema["$anchor"])
	n.anchor(schema["$dynamicAnchor"])
	return nil
}

func (n *node) anchor(v any) {
	name, _ := v.(string)
	if name == "" {
		return
	}
	if n.resource.anchors == nil {
		n.resource.anchors = map[string]*node{}
	}
	register(n.resource.anchors, name, n)
}

func resolveURI(base *url.URL, text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil {
		return nil, errors.New("must be a URI")
	}
	if u = base.ResolveReference(u); len(u.String()) > maxURIBytes {
		return nil, fmt.Errorf("must have at most %d bytes, with the $id of the schemas around it", maxURIBytes)
	}
	return u, nil
}

// resolve returns the schema to which the reference of a schema leads.
func (all *shared) resolve(from *node, ref string) (*node, error) {
	address, fragment, _ := strings.Cut(ref, "#")
	if plain, err := url.PathUnescape(fragment); err == nil {
		fragment = plain
	}
	root := from.resource
	if address != "" {
		var err error
		if root, err = all.document(from, address); err != nil {
			return nil, err
		}
	} else if name, pointer, ok := cutSchemaName("#" + fragment); ok {
		s := all.sources[name]
		if s == nil {
			return nil, fmt.Errorf("names the schema %s, which is not there", cut(name, maxQuoted))
		}
		root, fragment = s.root, pointer
	}
	target := root.find(fragment)
	// A file that was pasted into another schema brings its own definitions.
	for at := from; target == nil && root == from.resource && address == "" && at != root; at = at.parent {
		if s := at.keywords(); s["$schema"] != nil || s["$defs"] != nil || s["definitions"] != nil {
			target = at.find(fragment)
		}
	}
	if target != nil {
		return target, nil
	}
	if _, twice := root.anchors[fragment]; twice {
		return nil, fmt.Errorf("names the anchor %s, which different schemas have", quote(fragment))
	}
	return nil, fmt.Errorf("is %s, and no schema stands there", quote(ref))
}

// cutSchemaName divides a reference to the schemas of the file.
func cutSchemaName(ref string) (name, pointer string, ok bool) {
	rest, ok := strings.CutPrefix(ref, schemasPrefix)
	if !ok {
		rest, ok = strings.CutPrefix(ref, componentsPrefix)
	}
	name, _, _ = strings.Cut(rest, "/")
	return name, rest[len(name):], ok
}

// document returns the schema with an address: the nearest with this $id, or else the schema of the
// file that has the address as its name.
func (all *shared) document(from *node, address string) (*node, error) {
	u, err := resolveURI(from.resource.base, address)
	if err != nil {
		return nil, err
	}
	id := u.String()
	if from.resource.base != noBase && id == from.resource.base.String() {
		return from.resource, nil
	}
	for _, ids := range []map[string]*node{from.source.ids, all.ids} {
		if n, ok := ids[id]; n != nil {
			return n, nil
		} else if ok {
			return nil, fmt.Errorf("names %s, which different schemas have as their $id", quote(address))
		}
	}
	if s := all.sources[strings.TrimPrefix(strings.TrimPrefix(address, "file://"), "./")]; s != nil {
		return s.root, nil
	}
	return nil, fmt.Errorf("names %s, and other documents are never loaded; put that schema under schemas, with the $id %s",
		quote(address), quote(strings.TrimPrefix(id, noBase.String())))
}

// find returns the schema at a JSON pointer or with an anchor, or nil.
func (n *node) find(fragment string) *node {
	if fragment != "" && fragment[0] != '/' {
		return n.anchors[fragment]
	}
	step := ""
	for _, name := range splitPointer(fragment) {
		step += "/" + escapePointer(name)
		if sub := n.steps[step]; sub != nil {
			n, step = sub, ""
		} else if strings.Count(step, "/") == 2 {
			return nil // a step is a keyword and at most one name
		}
	}
	if step != "" {
		return nil
	}
	return n
}
