package check

import (
	"bytes"
	"slices"
	"strconv"
)

// scanner holds JSON to a rule in one pass over the bytes, without building values. It goes over
// the data once more if that does not fit, to tell the places.
type scanner struct {
	reader
	// names has the properties of the open objects that their rules do not name.
	names [][]byte
	// failures is nil at the first time: then the first failure ends the pass.
	failures *Error
	path     []string // kept for failures alone
}

// scan returns an error unless the data fits the rule.
func scan(r *rule, data []byte) error {
	s := scanner{reader: newReader(data, maxDataLevels)}
	if s.value(r) && s.end() {
		return nil
	}
	if s.err != nil {
		return s.err
	}
	s = scanner{reader: newReader(data, maxDataLevels), failures: &Error{}}
	if s.value(r) {
		s.end()
	}
	if s.err != nil {
		return s.err
	}
	return s.failures
}

// fail notes that the value at s.path breaks a keyword. It returns whether to go on.
func (s *scanner) fail(r *rule, word string) bool {
	return s.failures != nil && s.failures.add(s.path, reason(word, r.schema))
}

// value reads a value. It returns false where the pass is to end.
func (s *scanner) value(r *rule) bool {
	switch c := s.next(); c {
	case '{':
		r, ok := s.admit(r, isObject)
		return ok && s.object(r)
	case '[':
		r, ok := s.admit(r, isArray)
		return ok && s.array(r)
	case '"':
		return s.string(r)
	case 't':
		_, ok := s.admit(r, isTrue)
		return ok && s.word("true")
	case 'f':
		_, ok := s.admit(r, isFalse)
		return ok && s.word("false")
	case 'n':
		_, ok := s.admit(r, isNull)
		return ok && s.word("null")
	default:
		return s.numeric(r)
	}
}

// admit returns the rule for the rest of a value: anything, once its type is refused.
func (s *scanner) admit(r *rule, kind kinds) (*rule, bool) {
	switch {
	case r.types == 0:
		return anything, s.failures != nil && s.failures.add(s.path, isNotAllowed)
	case r.types&kind == 0:
		return anything, s.fail(r, "type")
	case r.values != nil && r.values.words&kind == 0 && kind&(isText|isNumeric) == 0:
		return r, s.fail(r, r.wordOfValues())
	}
	return r, true
}

func (r *rule) wordOfValues() string {
	if _, ok := r.schema["enum"]; ok {
		return "enum"
	}
	return "const"
}

func (s *scanner) string(r *rule) bool {
	t, ok := s.text()
	if !ok {
		return false
	}
	if r, ok = s.admit(r, isText); !ok {
		return false
	}
	if r.values != nil && !r.values.texts[string(t.bytes())] && !s.fail(r, r.wordOfValues()) {
		return false
	}
	return s.size(r, r.length, t.length, "minLength", "maxLength")
}

func (s *scanner) numeric(r *rule) bool {
	n, ok := s.number()
	if !ok {
		return false
	}
	kind := isNumeric
	if r.types&isNumeric == isWhole && !n.isInteger() {
		kind = isFraction
	}
	if r, ok = s.admit(r, kind); !ok {
		return false
	}
	if r.values != nil && !r.values.hasNumber(n) && !s.fail(r, r.wordOfValues()) {
		return false
	}
	for i := range r.bounds {
		b := &r.bounds[i]
		if b.sign*n.compare(b.limit) < b.least && !s.fail(r, b.word) {
			return false
		}
	}
	return true
}

// size holds a length or a number of things to its keywords.
func (s *scanner) size(r *rule, want size, got int, least, most string) bool {
	return (got >= want.least || s.fail(r, least)) && (got <= want.most || s.fail(r, most))
}

func (s *scanner) array(r *rule) bool {
	if !s.open() {
		return false
	}
	n := 0
	for ; s.more(n, ']'); n++ {
		if s.failures != nil {
			s.path = append(s.path, strconv.Itoa(n))
		}
		if !s.value(r.item) {
			return false
		}
		s.leave()
	}
	return s.err == nil && s.size(r, r.items, n, "minItems", "maxItems")
}

// leave goes back from a property or an item.
func (s *scanner) leave() {
	if s.failures != nil {
		s.path = s.path[:len(s.path)-1]
	}
}

func (s *scanner) object(r *rule) bool {
	if !s.open() {
		return false
	}
	var few [2]uint64
	seen := few[:] // a bit for each property
	if len(r.properties) > 64*len(few) {
		seen = make([]uint64, len(r.properties)/64+1)
	}
	n, required, outer := 0, 0, len(s.names)
	for ; s.more(n, '}'); n++ {
		t, ok := s.name()
		if !ok {
			return false
		}
		name, of := t.bytes(), r.others
		if i, ok := r.index[string(name)]; ok {
			bit := uint64(1) << (i % 64)
			if seen[i/64]&bit != 0 {
				return s.twice(name)
			}
			seen[i/64] |= bit
			p := &r.properties[i]
			of = p.rule
			if p.required {
				required++
			}
		} else {
			s.names = append(s.names, name)
		}
		if s.failures != nil {
			s.path = append(s.path, string(name))
		}
		if !s.value(of) {
			return false
		}
		s.leave()
	}
	if s.err != nil || !s.distinct(outer) {
		return false
	}
	return (required == r.required || s.missing(r, seen)) && s.size(r, r.members, n, "minProperties", "maxProperties")
}

// distinct checks that the names after the first n are all different, and forgets them.
func (s *scanner) distinct(n int) bool {
	names := s.names[n:]
	s.names = s.names[:n]
	if len(names) > 1 {
		slices.SortFunc(names, bytes.Compare)
		for i, name := range names[1:] {
			if bytes.Equal(names[i], name) {
				return s.twice(name)
			}
		}
	}
	return true
}

// missing notes the required properties that were not seen.
func (s *scanner) missing(r *rule, seen []uint64) bool {
	if s.failures == nil {
		return false
	}
	for i, p := range r.properties {
		if p.required && seen[i/64]&(1<<(i%64)) == 0 && !s.failures.add(append(s.path, p.name), isMissing) {
			return false
		}
	}
	return true
}
