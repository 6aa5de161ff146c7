package export

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

const allSelected = "all selected streams"

// checkRights refuses to go on with other rights, since a node leaves hidden events out without a word.
func (r *run) checkRights(ctx context.Context) error {
	now, err := r.rights(ctx)
	if err != nil || now == r.state.Rights {
		return err
	}
	return fmt.Errorf("%w: it has the rights to read %s, and you may read %s; get the same rights, or export to an empty destination with --from %d",
		ErrMismatch, r.state.Rights, now, max(r.state.Through, r.state.Pending.Last)+1)
}

func (r *run) rights(ctx context.Context) (string, error) {
	identity, err := r.client.Identity(ctx)
	if err != nil {
		return "", err
	}
	rights := readable(identity, r.Query)
	if rights == "" {
		return "", event.Errorf(event.CodeDenied, "%s may read none of the selected streams; 'edri whoami' shows the rights", identity.Principal)
	}
	return rights, nil
}

// readable describes the rights that decide which events a query returns. Other rights, and the names
// of principal and roles, may change under an export.
func readable(identity client.Identity, q client.Query) string {
	if identity.Everything {
		return allSelected
	}
	selected := cmp.Or(q.Stream, q.StreamPrefix+"*")
	own := !q.HideOwn && slices.ContainsFunc([]string{event.KeyStreamPrefix, event.RunStreamPrefix, "edri/"}, func(prefix string) bool {
		return overlap(prefix+"*", selected)
	})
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
				if object == "streams" && overlap(name, selected) || own && (object == "keys" || object == "workflows") {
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
