package access

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/event"
)

func (n *node) isAdmin(principal string) bool {
	rights, _ := n.rights.Of(principal)
	return rights.Everything()
}

func newNodeWithGroup(t *testing.T) *node {
	n := newNode(t)
	n.must(Unbind(t.Context(), n, Anonymous, Admin))
	n.must(Bind(t.Context(), n, "group/ops", Admin))
	return n
}

func TestTheNewestTokenDecidesTheGroups(t *testing.T) {
	t.Parallel()
	n := newNodeWithGroup(t)
	for _, step := range []struct {
		what         string
		issued       uint64
		group        string
		isNew, admin bool
	}{
		{"a stranger", 5, "other", false, false},
		{"a member", 10, "ops", true, true},
		{"the same token", 10, "ops", false, true},
		{"has left the group", 20, "other", true, false},
		{"the older token", 10, "ops", false, false},
		{"has joined again", 30, "ops", true, true},
		{"has left in the same second", 30, "other", true, false},
		{"the first token of that second", 30, "ops", false, false},
	} {
		token := Person{Principal: "oidc/1", Groups: []string{step.group}, Issued: step.issued}
		before, edition := n.rights.Of(token.Principal)
		isNew := n.rights.IsNewLogin(token)
		n.must(RecordLogin(t.Context(), n, token))
		after, nextEdition := n.rights.Of(token.Principal)
		if isNew != step.isNew || after.Everything() != step.admin {
			t.Errorf("%s: new %v and admin %v, want %v and %v", step.what, isNew, after.Everything(), step.isNew, step.admin)
		}
		if before.Everything() && !step.admin && nextEdition == edition {
			t.Errorf("%s: commits that were checked earlier would still be executed", step.what)
		}
	}
}

func TestALockOutlastsLoginsAndRestarts(t *testing.T) {
	t.Parallel()
	n := newNodeWithGroup(t)
	token := Person{Principal: "oidc/1", Name: "Ann", Groups: []string{"ops"}, Issued: 1}
	n.must(RecordLogin(t.Context(), n, token))
	n.must(Bind(t.Context(), n, "oidc/1", Reader))
	_, before := n.rights.Of("oidc/1")
	n.must(SetLocked(t.Context(), n, "oidc/1", true))
	token.Issued++
	n.must(RecordLogin(t.Context(), n, token))
	n.reopen()
	if rights, edition := n.rights.Of("oidc/1"); !rights.Nothing() || edition == before {
		t.Errorf("a locked person has the roles %v in edition %d", rights.Roles(), edition)
	}
	if p, _ := n.rights.Person("oidc/1"); p.Name != "" {
		t.Errorf("the name %q is still stored", p.Name)
	}
	n.must(SetLocked(t.Context(), n, "oidc/1", false))
	if !n.isAdmin("oidc/1") {
		t.Error("the group's role has not come back")
	}
	n.wantCode(SetLocked(t.Context(), n, "oidc/1", false), event.CodeNotFound)
	n.wantCode(SetLocked(t.Context(), n, Local, true), event.CodeInvalid)
}

// The test is not parallel, because it lowers a limit.
func TestTheOldestLoginMakesRoomButALockStays(t *testing.T) {
	usual := limits[kindPerson]
	defer func() { limits[kindPerson] = usual }()
	lower := usual
	lower.most = 3
	limits[kindPerson] = lower
	n := newNodeWithGroup(t)
	n.must(SetLocked(t.Context(), n, "oidc/locked", true))
	for _, issued := range []uint64{10, 9, 11} {
		token := Person{Principal: fmt.Sprint("oidc/", issued), Groups: []string{"ops"}, Issued: issued}
		n.must(RecordLogin(t.Context(), n, token))
	}
	if p, _ := n.rights.Person("oidc/locked"); !p.Locked || n.isAdmin("oidc/9") || !n.isAdmin("oidc/10") || !n.isAdmin("oidc/11") {
		t.Errorf("the cluster remembers %v", n.rights.known.Load().people)
	}
}
