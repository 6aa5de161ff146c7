package rights

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
	"github.com/edri-io/edri/internal/format/runoutput"
)

const allSelected = "all selected streams"

var ownStreams = []string{event.KeyStreamPrefix + "*", event.RunStreamPrefix + "*", "edri/*"}

// Readable describes the rights that decide which events a query returns. Other rights, and the names
// of principal and roles, may change under a reader. The result is "" if no right applies.
func Readable(identity client.Identity, q client.Query) string {
	if identity.Everything {
		return allSelected
	}
	patterns, all := relevant(identity, q)
	if all {
		return allSelected
	}
	var rights []string
	for object, names := range patterns {
		for _, name := range names {
			rights = append(rights, object+" "+name)
		}
	}
	slices.Sort(rights)
	return strings.Join(slices.Compact(rights), ", ")
}

// Require returns a context in which a read of q fails with the code denied, unless the reader still has the identity's
// permissions for q. Checks before and after the read would miss a permission that is revoked and granted again.
func Require(ctx context.Context, identity client.Identity, q client.Query) context.Context {
	if identity.Everything && selectsOwn(q) {
		return readrights.With(ctx, url.Values{"streams": {"edri/*"}}) // no grant gives this permission
	}
	patterns, all := relevant(identity, q)
	if all || identity.Everything {
		patterns = url.Values{"streams": {selection(q)}}
	}
	// A grant on streams has no effect on edri's own streams.
	patterns["streams"] = slices.DeleteFunc(patterns["streams"], func(name string) bool {
		return slices.ContainsFunc(ownStreams, func(own string) bool { return includes(own, name) })
	})
	return readrights.With(ctx, patterns)
}

// relevant returns the granted name patterns that affect a query, by kind of object. If one pattern covers the whole
// query, relevant only reports that.
func relevant(identity client.Identity, q client.Query) (patterns url.Values, all bool) {
	selected, own := selection(q), selectsOwn(q)
	ofOutput := strings.HasPrefix(q.Stream, runoutput.StreamPrefix)
	patterns = url.Values{}
	for _, grant := range identity.Grants {
		if !slices.Contains(grant.May, "read") {
			continue
		}
		for object, names := range grant.Names {
			for _, name := range names {
				if object == "streams" && !own && includes(name, selected) {
					return nil, true
				}
				if object == "streams" && overlap(name, selected) || object == "keys" && own || object == "workflows" && (own || ofOutput) {
					patterns.Add(object, name)
				}
			}
		}
	}
	return patterns, false
}

func selection(q client.Query) string { return cmp.Or(q.Stream, q.StreamPrefix+"*") }

func selectsOwn(q client.Query) bool {
	return !q.HideOwn && slices.ContainsFunc(ownStreams, func(own string) bool { return overlap(own, selection(q)) })
}

// includes compares two patterns. Each is a name, or a prefix followed by *.
func includes(wide, narrow string) bool {
	prefix, isPrefix := strings.CutSuffix(wide, "*")
	return wide == narrow || isPrefix && strings.HasPrefix(narrow, prefix)
}

func overlap(a, b string) bool { return includes(a, b) || includes(b, a) }
