package check

import (
	"regexp/syntax"

	"github.com/edri-io/edri/event"
)

// maxDataLevels is how deep arrays and objects may stand in each other in the data of an event.
const maxDataLevels = 64

// part is the compiled schema of the data of events, or of responses.
type part struct {
	root    *node
	targets []*node // of its references, and of theirs
	// schema is the root as the bundle has it, and bundle has the targets by name.
	schema   any
	bundle   map[string]any
	patterns map[string]*syntax.Prog
	count    int // of all its schemas
	// One of the two checks the data. The library is ten times slower and takes the schemas that
	// have a keyword which the scanner does not know.
	rule    *rule
	library *library
}

// compilePart compiles a schema that stands at a place of its document. The label begins the names of
// its definitions in the bundle.
func compilePart(place, label string, schema any, all *shared) (*part, error) {
	source, err := readSource(place, label, schema)
	if err != nil {
		return nil, err
	}
	s := newSurvey(all, maxSchemas)
	if schema, err = s.look(source.root); err != nil {
		return nil, err
	}
	p := &part{root: source.root, targets: s.targets, schema: schema, bundle: s.bundle, count: s.count}
	if !s.library {
		c := ruler{schemas: p.bundle, named: map[string]*rule{}}
		p.rule = c.rule(schema)
		return p, nil
	}
	p.patterns = map[string]*syntax.Prog{}
	for expr, e := range s.patterns {
		if p.patterns[expr], err = e.compile(); err != nil {
			return nil, faultf(place, "has the pattern %s: %w", quote(expr), err)
		}
	}
	if s.basicSizes > maxBasicPatternSizes {
		p.count += s.patternSize / maxPatternShare // so that the limit of a file bounds large patterns too
	}
	p.library, err = newLibrary(p)
	return p, err
}

// size returns for how many schemas the part counts in its file.
func (p *part) size() int {
	if p == nil {
		return 0
	}
	return p.count
}

// check returns an error unless the data fits. A nil part takes all data.
func (p *part) check(contentType string, data []byte) error {
	if p == nil || !event.IsJSONType(contentType) {
		return nil
	}
	if p.rule != nil {
		return scan(p.rule, data)
	}
	return p.library.check(data)
}
