package check

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// maxExplained is how many errors of the library are looked at. It returns them in no order.
const maxExplained = 2000

// explainer reads the errors of one check.
type explainer struct {
	*library
	seen int // errors
}

// found is an error of the library.
type found struct {
	path   []string
	reason string
	word   string // "type"; "enum", also for const; empty for other keywords
}

// explain turns an error of the library into one of ours.
func (l *library) explain(err error) error {
	var invalid *jsonschema.ValidationError
	if !errors.As(err, &invalid) {
		return err
	}
	var all []found
	(&explainer{library: l}).collect(invalid, &all)
	slices.SortFunc(all, func(a, b found) int {
		if c := slices.CompareFunc(a.path, b.path, compareNames); c != 0 {
			return c
		}
		return strings.Compare(a.reason, b.reason)
	})
	e := &Error{}
	for _, f := range all {
		if !e.add(f.path, f.reason) {
			break
		}
	}
	return e
}

// compareNames puts the indexes of a list in the order of their numbers.
func compareNames(a, b string) int {
	i, errA := strconv.Atoi(a)
	j, errB := strconv.Atoi(b)
	if errA == nil && errB == nil {
		return cmp.Compare(i, j)
	}
	return strings.Compare(a, b)
}

// collect appends the errors that say something of their own.
func (l *explainer) collect(v *jsonschema.ValidationError, all *[]found) {
	note := func(reason string, names ...string) {
		for _, name := range names {
			*all = append(*all, found{append(slices.Clone(v.InstanceLocation), name), reason, ""})
		}
	}
	l.seen++
	if l.seen > maxExplained || len(*all) >= maxExplained {
		return
	}
	switch k := v.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.AllOf, *kind.Reference:
		for _, cause := range v.Causes {
			l.collect(cause, all)
		}
	case *kind.AnyOf, *kind.OneOf:
		*all = append(*all, l.alternatives(v)...)
	case *kind.Not: // the library does not name its keyword
		*all = append(*all, found{v.InstanceLocation, reason("not", nil), ""})
	case *kind.Type:
		*all = append(*all, found{v.InstanceLocation, l.reason(v), "type"})
	case *kind.Required:
		note(isMissing, k.Missing...)
	case *kind.DependentRequired:
		note(isMissing, k.Missing...)
	case *kind.AdditionalProperties:
		note(isNotAllowed, k.Properties...)
	case *kind.FalseSchema:
		*all = append(*all, found{v.InstanceLocation, isNotAllowed, ""})
	case *kind.Format: // stands for enum and const
		*all = append(*all, found{v.InstanceLocation, k.Err.Error(), "enum"})
	case *kind.PropertyNames:
		// The library's place is often that of another object.
		*all = append(*all, found{nil, "has a property " + quote(k.Property) + ", whose name is not allowed", ""})
	default:
		*all = append(*all, found{v.InstanceLocation, l.reason(v), ""})
	}
}

// alternatives explains a value that fits no schema under anyOf or oneOf. If its type, or a constant
// property, says which schema was meant, the errors are those of that schema.
func (l *explainer) alternatives(v *jsonschema.ValidationError) []found {
	level := len(v.InstanceLocation)
	var meant [][]found
	var types []string
	for _, cause := range v.Causes {
		var errs []found
		l.collect(cause, &errs)
		if l.seen > maxExplained {
			return []found{{v.InstanceLocation, l.reason(v), ""}}
		}
		if i := slices.IndexFunc(errs, func(f found) bool { return f.word == "type" && len(f.path) == level }); i < 0 {
			meant = append(meant, errs)
		} else if name := strings.TrimPrefix(errs[i].reason, mustBe); !slices.Contains(types, name) {
			types = append(types, name)
		}
	}
	if len(meant) == 0 && len(types) > 0 {
		return []found{{v.InstanceLocation, mustBe + cut(strings.Join(types, " or "), maxQuoted), "type"}}
	}
	if len(meant) > 1 {
		meant = slices.DeleteFunc(meant, func(errs []found) bool {
			return slices.ContainsFunc(errs, func(f found) bool { return f.word == "enum" && len(f.path) == level+1 })
		})
	}
	if len(meant) == 1 {
		return meant[0]
	}
	return []found{{v.InstanceLocation, l.reason(v), ""}}
}

func (l *library) reason(v *jsonschema.ValidationError) string {
	words := v.ErrorKind.KeywordPath()
	if len(words) == 0 {
		return "does not fit"
	}
	return reason(words[0], l.lookup(v.SchemaURL))
}

// lookup returns the schema at a URL of the library.
func (l *library) lookup(at string) map[string]any {
	_, fragment, _ := strings.Cut(at, "#")
	pointer, err := url.PathUnescape(fragment)
	if err != nil {
		return nil
	}
	v := l.document
	for _, name := range splitPointer(pointer) {
		switch parent := v.(type) {
		case map[string]any:
			v = parent[name]
		case []any:
			if i, err := strconv.Atoi(name); err == nil && i < len(parent) {
				v = parent[i]
			}
		}
	}
	schema, _ := v.(map[string]any)
	return schema
}
