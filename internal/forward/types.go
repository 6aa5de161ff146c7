package forward

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// A pattern is a whole type, or the beginning of types followed by *.

// Types returns the patterns of the types that a filter names. A filter that names no type has none,
// though it selects events of all types.
func Types(f *event.Filter) []string {
	if typ, ok := f.Exact["type"]; ok {
		return []string{typ}
	}
	if prefix, ok := f.Prefix["type"]; ok {
		return []string{prefix + "*"}
	}
	var named []string
	for i := range f.Any {
		named = append(named, Types(&f.Any[i])...)
	}
	for i := range f.All {
		switch part := Types(&f.All[i]); {
		case part == nil:
		case named == nil:
			named = part
		default:
			if named = Intersect(named, part); named == nil {
				return nil
			}
		}
	}
	return named
}

// Intersect returns the patterns of the types that both lists match.
func Intersect(a, b []string) []string {
	var both []string
	for _, p := range a {
		for _, q := range b {
			if Covers(p, q) {
				both = append(both, q)
			} else if Covers(q, p) {
				both = append(both, p)
			}
		}
	}
	slices.Sort(both)
	return slices.Compact(both)
}

// Covers reports whether p matches every type that q matches.
func Covers(p, q string) bool {
	prefix, wild := strings.CutSuffix(p, "*")
	return p == q || wild && strings.HasPrefix(q, prefix)
}

// Requests returns the filter of the requests whose types match one of the patterns.
func Requests(patterns ...string) event.Filter {
	kind := event.Filter{Exact: map[string]string{event.AttrKind: event.KindRequest}}
	var types event.Filter
	for _, p := range patterns {
		switch prefix, wild := strings.CutSuffix(p, "*"); {
		case !wild:
			types.Any = append(types.Any, event.Filter{Exact: map[string]string{"type": p}})
		case prefix == "":
			return kind
		default:
			types.Any = append(types.Any, event.Filter{Prefix: map[string]string{"type": prefix}})
		}
	}
	if len(types.Any) == 1 {
		types = types.Any[0] // the journal's index finds it
	}
	return event.Filter{All: []event.Filter{types, kind}}
}
