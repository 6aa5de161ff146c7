package check

import (
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
)

// Limits of the schemas of one event type. They bound the time to compile them, which grows
// with the square of their number.
const (
	maxSchemas = 2000
	// maxInPlace is how many schemas, each held or referred to by the one before, look at one value.
	maxInPlace = 64
	// maxPatternShare times the number of schemas that are allowed bounds the sizes of all different
	// patterns together.
	maxPatternShare = 25
)

// survey follows the references of a schema, holds all that it reaches to the limits, and makes their
// bundle: schemas of draft 2020-12 without definitions, whose references are all #/schemas/NAME.
type survey struct {
	shared *shared
	most   int // schemas

	targets []*node // of references, in the order of the first one
	names   map[*node]string
	bundle  map[string]any // the targets by name
	count   int

	patterns                map[string]*expression
	patternSize, basicSizes int
	// library: there are keywords that only the library applies.
	library bool
}

func newSurvey(all *shared, most int) *survey {
	return &survey{shared: all, most: most, names: map[*node]string{}, bundle: map[string]any{}, patterns: map[string]*expression{}}
}

// look returns a schema as the bundle has it, and adds all that it refers to.
func (s *survey) look(root *node) (any, error) {
	schema, err := s.schema(root)
	if err != nil {
		return nil, err
	}
	if err := s.lookAtTargets(root, schema); err != nil {
		return nil, err
	}
	if name, ok := s.names[root]; ok {
		return map[string]any{"$ref": schemasPrefix + name}, nil
	}
	return schema, nil
}

// lookAtTargets fills the bundle. The schema of root is known already.
func (s *survey) lookAtTargets(root *node, schema any) (err error) {
	for i := 0; i < len(s.targets); i++ { // grows meanwhile
		n := s.targets[i]
		if n == root {
			s.bundle[s.names[n]] = schema
		} else if s.bundle[s.names[n]], err = s.schema(n); err != nil {
			return err
		}
	}
	return checkLoops(s.targets)
}

func (s *survey) schema(n *node) (any, error) {
	s.count++
	if s.count > s.most {
		return nil, faultf(n.place(), "is one schema too many: at most %d belong together, those of properties included", s.most)
	}
	if b, ok := n.written.(bool); ok {
		return b, nil
	}
	if err := s.notePatterns(n); err != nil {
		return nil, err
	}
	out := make(map[string]any, len(n.words)+len(n.subs))
	maps.Copy(out, n.words)
	if ref, ok := n.keywords()["$ref"].(string); ok {
		if err := s.follow(n, ref); err != nil {
			return nil, err
		}
		out["$ref"] = schemasPrefix + s.name(n.target)
		s.library = s.library || len(n.constraints) > 0
	}
	s.library = s.library || !isScannable(n.words)
	for _, word := range n.constraints {
		s.library = s.library || keywords[word].by == byLibrary
		if subs, ok := n.subs[word]; ok {
			var err error
			if out[word], err = s.schemas(keywords[word].holds, subs); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// schemas returns the value of a keyword that holds schemas.
func (s *survey) schemas(form holds, subs []*node) (_ any, err error) {
	list := make([]any, len(subs))
	for i, sub := range subs {
		if list[i], err = s.schema(sub); err != nil {
			return nil, err
		}
	}
	switch form {
	case oneSchema:
		return list[0], nil
	case listOfSchemas:
		return list, nil
	}
	named := make(map[string]any, len(subs))
	for i, sub := range subs {
		named[sub.name] = list[i]
	}
	return named, nil
}

// follow sets the target of a schema.
func (s *survey) follow(n *node, ref string) (err error) {
	if n.target != nil {
		return nil
	}
	if n.target, err = s.shared.resolve(n, ref); err != nil {
		return n.fault("$ref", err)
	}
	return n.checkBesideReference()
}

// name returns the name of a target in the bundle, and adds the target if it is new.
func (s *survey) name(n *node) string {
	name, ok := s.names[n]
	if ok {
		return name
	}
	name = bundleName(n)
	for other := s.shared.sources[name]; other != nil && other.root != n || s.bundle[name] != nil; other = s.shared.sources[name] {
		name += "_"
	}
	s.names[n], s.bundle[name] = name, true // until lookAtTargets comes to it
	s.targets = append(s.targets, n)
	return name
}

// bundleName returns a name such as order.placed.data.Address. It depends only on the schema's place,
// so that the bundles of a file's types can be joined.
func bundleName(n *node) string {
	root, name := n.source.root, n.source.label
	if n != root {
		name += "." + cut(n.name, maxQuoted)
	}
	isDefinition := n.parent == root && (strings.HasPrefix(n.step, "/$defs/") ||
		strings.HasPrefix(n.step, "/definitions/") && root.keywords()["$defs"] == nil)
	if (n == root || isDefinition) && isSchemaName(name) {
		return name
	}
	hash := fnv.New32a()
	fmt.Fprint(hash, n.source.label, "/", n.index)
	name = strings.Join(strings.FieldsFunc(cut(name, maxQuoted), needsEscape), "_")
	return fmt.Sprintf("%s-%08x", name, hash.Sum32())
}

func (s *survey) notePatterns(n *node) error {
	if expr, ok := n.words["pattern"].(string); ok {
		if err := s.pattern(expr); err != nil {
			return n.fault("pattern", err)
		}
	}
	for _, sub := range n.subs["patternProperties"] {
		if err := s.pattern(sub.name); err != nil {
			return n.fault("patternProperties", fmt.Errorf("%s %w", quote(sub.name), err))
		}
	}
	return nil
}

func (s *survey) pattern(expr string) (err error) {
	e := s.patterns[expr]
	if e == nil {
		if e, err = parsePattern(expr); err != nil {
			return err
		}
		s.patterns[expr] = e
		s.patternSize += e.size
	}
	if s.patternSize > maxPatternShare*s.most {
		return errors.New("makes the patterns of the event type too large together")
	}
	s.basicSizes += e.basicSize
	return nil
}

// isScannable reports whether the scanner can compare data with the values of a schema's enum or const.
func isScannable(schema map[string]any) bool {
	values, hasEnum := schema["enum"].([]any)
	if v, ok := schema["const"]; ok {
		return !hasEnum && !isContainer(v)
	}
	return !slices.ContainsFunc(values, isContainer)
}

// mapSchemas returns the value of a keyword in a bundle, with f of each schema that it holds in its place.
func mapSchemas(word string, value any, f func(any) any) any {
	switch keywords[word].holds {
	case oneSchema:
		return f(value)
	case listOfSchemas:
		list := slices.Clone(value.([]any))
		for i, sub := range list {
			list[i] = f(sub)
		}
		return list
	case namedSchemas:
		named := maps.Clone(value.(map[string]any))
		for name, sub := range named {
			named[name] = f(sub)
		}
		return named
	}
	return value
}
