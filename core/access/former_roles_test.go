package access

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

func readerOf(name string, streams ...string) Role {
	return Role{Name: name, Grants: []Grant{{May: []core.Verb{core.Read}, Names: map[core.Object][]string{core.Streams: streams}}}}
}

// former lists the streams that a principal could read before each change after a position.
func (n *node) former(principal string, after event.Position) string {
	var streams []string
	for _, rights := range n.rights.FormerRights(principal, after) {
		streams = append(streams, rights.Granted(core.Read, core.Streams)...)
	}
	return strings.Join(streams, " ")
}

func TestAFormerRoleIsRememberedForThoseWhoHadIt(t *testing.T) {
	t.Parallel()
	n, ctx := newNode(t), t.Context()
	n.must(Unbind(ctx, n, Anonymous, Admin))
	start := n.last()
	n.must(SetRole(ctx, n, readerOf("team", "a/*")))
	n.must(SetRole(ctx, n, readerOf("public", "news/*")))
	for _, principal := range []string{"token/stays", "token/leaves", "group/team"} {
		n.must(Bind(ctx, n, principal, "team"))
	}
	for _, principal := range []string{"oidc/stays", "oidc/leaves"} {
		n.must(RecordLogin(ctx, n, Person{Principal: principal, Groups: []string{"team"}, Issued: 1}))
	}
	n.must(Bind(ctx, n, "token/other", Operator))
	n.must(Bind(ctx, n, Anonymous, "public"))
	n.must(Unbind(ctx, n, Anonymous, "public"))
	n.must(DeleteRole(ctx, n, "public"))
	n.must(SetRole(ctx, n, readerOf("team", "b/*")))
	edited := n.last()
	n.must(SetRole(ctx, n, readerOf("team", "b/*")))
	n.must(Unbind(ctx, n, "token/leaves", "team"))
	n.must(RecordLogin(ctx, n, Person{Principal: "oidc/leaves", Issued: 2}))
	n.must(Bind(ctx, n, "token/late", "team"))
	n.must(RecordLogin(ctx, n, Person{Principal: "oidc/late", Groups: []string{"team"}, Issued: 1}))
	for _, when := range []string{"at first", "after a restart"} {
		for _, c := range []struct {
			principal string
			after     event.Position
			want      string
		}{
			{"token/stays", start, "a/* news/*"},
			{"token/stays", edited - 1, "a/*"},
			{"token/stays", edited, ""},
			{"oidc/stays", start, "a/* news/*"},
			{"token/leaves", start, "b/* a/* news/*"},
			{"oidc/leaves", start, "b/* a/* news/*"},
			{"token/other", start, "news/*"},
			{"token/roleless", start - 1, "news/* *"},
			{"token/late", 0, ""},
			{"oidc/late", 0, ""},
		} {
			if got := n.former(c.principal, c.after); got != c.want {
				t.Errorf("%s, %s after position %d: got %q, want %q", when, c.principal, c.after, got, c.want)
			}
		}
		n.reopen()
	}
}

func TestTheOldestFormerRolesMakeRoom(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.must(Bind(t.Context(), n, "token/ann", "team"))
	const edits, roleBytes = 300, 15_000
	for i := range edits {
		role := readerOf("team", fmt.Sprint(i))
		for range roleBytes / 200 {
			role.Grants[0].Names[core.Keys] = append(role.Grants[0].Names[core.Keys], strings.Repeat("k", 200))
		}
		n.must(SetRole(t.Context(), n, role))
	}
	kept := n.former("token/ann", 0)
	if count := len(strings.Fields(kept)); !strings.HasPrefix(kept, "298 297 ") || count > maxFormerBytes/roleBytes || count < 250 {
		t.Errorf("kept %d former roles: %s", count, kept)
	}
	n.reopen()
	if got := n.former("token/ann", 0); got != kept {
		t.Errorf("after a restart: got %s, want %s", got, kept)
	}
}

func TestNoFormerRoleIsStoredAtALowerLevel(t *testing.T) {
	t.Parallel()
	n := &node{TB: t, dir: t.TempDir()}
	n.open()
	defer n.core.Close()
	n.apply(core.LeadCommit("n1", testEpoch, 0))
	n.apply(core.FeatureCommit(feature.FormerRoles-1, 0))
	n.must(Unbind(t.Context(), n, Anonymous, Admin))
	if got := n.former(Anonymous, 0); got != "" {
		t.Errorf("remembers %q", got)
	}
}
