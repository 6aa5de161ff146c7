package event

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// listedTypes finds two dotted names with a space or a comma between them.
var listedTypes = regexp.MustCompile(`\.[^\s,]+[ ,]+[^\s,]+\.`)

// CheckSelectedType refuses a type, or a prefix of types, that is written like a pattern or a list. A selection compares
// it letter by letter, so it would miss the events that its author means.
func CheckSelectedType(name string, isPrefix bool) error {
	var problem string
	switch {
	case strings.Contains(name, "*"):
		problem = "a * is no wildcard; select by a type prefix, without the *"
	case strings.HasPrefix(name, " ") || !isPrefix && strings.HasSuffix(name, " "):
		problem = "the space would be part of the name; remove it"
	case listedTypes.MatchString(name):
		problem = "it would be one name; give each type on its own"
	default:
		return nil
	}
	return Errorf(CodeInvalid, "type %s: %s. If a type really has this name, select it with a where condition", quote(name), problem)
}

// CheckSelects refuses a valid filter that cannot mean what it says. It has a type that CheckSelectedType refuses, or
// requires two values of one attribute.
func (f *Filter) CheckSelects() error {
	found := map[string]bool{}
	f.contradictions(map[string]string{}, found)
	if len(found) > 0 {
		return Errorf(CodeInvalid, "%s", slices.Min(slices.Collect(maps.Keys(found))))
	}
	if err := CheckSelectedType(f.Exact[attrType], false); err != nil {
		return err
	}
	if err := CheckSelectedType(f.Prefix[attrType], true); err != nil {
		return err
	}
	for _, part := range slices.Concat(f.All, f.Any) {
		if err := part.CheckSelects(); err != nil {
			return err
		}
	}
	if f.Not != nil {
		return f.Not.CheckSelects()
	}
	return nil
}
