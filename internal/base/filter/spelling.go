package filter

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/spelling"
)

// These bound the search for another spelling of a path.
const (
	maxSpellingBytes = 64 << 10
	maxSpellingSteps = 8
	sampleEvery      = 64
	// minTypoLength is how long one of two names must be for one other letter to count as a typing error.
	minTypoLength = 4
)

// IsSampled reports whether a search that has not met a path should look for other spellings in its nth document.
func IsSampled(n uint64) bool { return n <= thoroughEvents || n%sampleEvery == 0 }

// Member returns the path to one member of the data.
func Member(name string) *Path { return &Path{[]step{{kind: toMember, name: name}}} }

// String returns the path as a filter writes it.
func (p *Path) String() string {
	return p.format("data", "[*]", func(name string) string { return "[" + quote(name) + "]" })
}

// SQL returns the path as SQLite writes it. It leads to the first element of each array.
func (p *Path) SQL() string {
	return p.format("$", "[0]", func(name string) string { return "." + quote(name) })
}

func (p *Path) format(text, element string, odd func(name string) string) string {
	for _, s := range p.steps {
		switch {
		case s.kind != toMember:
			text += element
		case strings.Trim(s.name, digits) != "" && strings.Trim(s.name, letters+digits) == "":
			text += "." + s.name
		default:
			text += odd(s.name)
		}
	}
	return text
}

// quote writes a text as a filter does.
func quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
}

// OtherSpelling returns a path of the data that differs from p only by case, by separators, by arrays, or by one
// letter. It returns nil if there is none, or if the data has p itself, perhaps at another index.
func (p *Path) OtherSpelling(data []byte) *Path {
	var document any
	if len(data) > maxSpellingBytes || json.Unmarshal(data, &document) != nil {
		return nil
	}
	want := lettersOf(p.steps)
	var same, near *Path
	hasOwn := false
	visitPaths(document, nil, func(steps []step) {
		hasOwn = hasOwn || slices.EqualFunc(steps, p.steps, isSameStep)
		switch have := lettersOf(steps); {
		case want == "":
		case have == want && same == nil:
			same = &Path{slices.Clone(steps)}
		case near == nil && isTypo(steps, p.steps):
			near = &Path{slices.Clone(steps)}
		}
	})
	switch {
	case hasOwn:
		return nil
	case same == nil:
		return near
	case slices.EqualFunc(same.steps, p.steps[:min(len(same.steps), len(p.steps))], isSameStep):
		return nil // p asks for the elements of an empty array, or of null
	}
	return same
}

func isSameStep(a, b step) bool {
	return (a.kind == toMember) == (b.kind == toMember) && a.name == b.name
}

// isTypo reports whether two paths differ by one letter in one name. line1 and line2 are two names.
func isTypo(have, want []step) bool {
	if len(have) != len(want) {
		return false
	}
	typos := 0
	for i, s := range want {
		a, b := have[i].name, s.name
		switch {
		case isSameStep(have[i], s):
		case max(len(a), len(b)) < minTypoLength, max(len(a), len(b)) > maxShown, strings.ContainsAny(a+b, digits):
			return false
		case len(spelling.Nearest(b, []string{a}, 1)) == 0:
			return false
		default:
			typos++
		}
	}
	return typos == 1
}

// lettersOf joins the letters and digits of a path's names, in lower case.
func lettersOf(steps []step) string {
	var text strings.Builder
	for _, s := range steps {
		for _, r := range s.name {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				text.WriteRune(unicode.ToLower(r))
			}
		}
	}
	return text.String()
}

// visitPaths visits the path of each value in a document. The steps are valid during the call.
func visitPaths(document any, steps []step, visit func([]step)) {
	visit(steps)
	if len(steps) == maxSpellingSteps {
		return
	}
	switch v := document.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			visitPaths(v[name], append(steps, step{kind: toMember, name: name}), visit)
		}
	case []any:
		for _, element := range v[:min(len(v), few)] {
			visitPaths(element, append(steps, step{kind: toAllElements}), visit)
		}
	}
}

// otherSpellingOf returns nil also if the filter allows for both spellings, as in data.user_id = 7 or data.userId = 7.
func (w *Where) otherSpellingOf(index int, h *event.Header) *Path {
	f := &w.fields[index]
	if f.kind != fieldData {
		return nil
	}
	other := (&Path{f.steps}).OtherSpelling(h.Data)
	isNamed := func(named field) bool { return named.key == keyOf(other.steps) }
	if other != nil && lettersOf(other.steps) == lettersOf(f.steps) && slices.ContainsFunc(w.fields, isNamed) {
		return nil
	}
	return other
}
