package rights

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
)

const allSelected = "all selected streams"

// Readable describes the rights that decide which events a query returns. Other rights, and the names
// of principal and roles, may change under a reader. The result is "" if no right applies.
func Readable(identity client.Identity, q client.Query) string {
	if identity.Everything {
		return allSelected
	}
	selected := cmp.Or(q.Stream, q.StreamPrefix+"*")
	own := !q.HideOwn && slices.ContainsFunc([]string{event.KeyStreamPrefix, event.RunStreamPrefix, "edri/"}, func(prefix string) bool {
		return overlap(prefix+"*", selected)
	})
	ofOutput := strings.HasPrefix(q.Stream, runoutput.StreamPrefix)
	var rights []string
	for _, grant := range identity.Grants {
		if !slices.Contains(grant.May, "read") {
			continue
		}
		for object, names := range grant.Names {
			for _, name := range names {
				if object == "streams" && !own && includes(name, selected) {
					return allSelected
				}
				if object == "streams" && overlap(name, selected) || object == "keys" && own || object == "workflows" && (own || ofOutput) {
					rights = append(rights, object+" "+name)
				}
			}
		}
	}
	slices.Sort(rights)
	return strings.Join(slices.Compact(rights), ", ")
}

// includes compares two patterns. Each is a name, or a prefix followed by *.
func includes(wide, narrow string) bool {
	prefix, isPrefix := strings.CutSuffix(wide, "*")
	return wide == narrow || isPrefix && strings.HasPrefix(narrow, prefix)
}

func overlap(a, b string) bool { return includes(a, b) || includes(b, a) }
