package sqldb

import (
	"strings"

	"github.com/edri-io/edri/internal/ui/sqldb/flow"
)

// meetContainer takes a JSON array or object. The first always becomes an example, even after many words.
func (s *source) meetContainer(text string) {
	if s != nil && s.container == "" {
		s.container = text
		s.examples = append(s.examples, newExample(text, s))
	}
	s.meet(text)
}

func (e example) isContainer() bool {
	return e.from.container != "" && e.looksLikeContainer()
}

func (e example) looksLikeContainer() bool { return strings.IndexAny(e.text(), "[{") == 0 }

// warnOfContainer warns of an array or object that is compared with a single value. It reports whether it found this mistake.
func (s *statement) warnOfContainer(c flow.Comparison, container, other example) bool {
	if c.Relation == flow.Sorted || c.Relation == flow.Grouped || container.from == other.from {
		return false
	}
	if !container.isContainer() || other.looksLikeContainer() || other.kind == emptyKind {
		return false
	}
	s.warn("%v is a JSON array or object, and is compared as text with %v; write ... in (select value from json_each(...)), or a longer path",
		container, other)
	return true
}

func (s *statement) warnOfArrayLength(call *flow.Origin) {
	for _, e := range s.examplesOf(call.Args[0]) {
		if e.isContainer() && e.text()[0] == '[' {
			s.warn("length counts the characters of %v; json_array_length counts the elements", e)
		}
	}
}
