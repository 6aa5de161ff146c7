package access

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
)

func TestARoleOfTheUsersTakesThePlaceOfOnCall(t *testing.T) {
	t.Parallel()
	n, ctx := newNode(t), t.Context()
	redrive := core.Right{Verb: core.Control, Object: core.Subscriptions, Name: "s"}
	want := func(when string, may bool) {
		t.Helper()
		for range 2 { // in memory, and from the disk
			if r, _ := n.rights.OfRole(OnCall); r.Allows(redrive) != may {
				t.Errorf("%s: the role may redrive: %v", when, !may)
			}
			n.reopen()
		}
	}
	want("at first", true)
	n.wantCode(DeleteRole(ctx, n, OnCall), event.CodeInvalid)
	_, before := n.rights.Of(Anonymous)
	n.must(SetRole(ctx, n, Role{Name: OnCall, Grants: []Grant{sees}}))
	if _, after := n.rights.Of(Anonymous); after == before {
		t.Error("commits that were checked by the ready-made role still count")
	}
	want("with the users' role", false)
	n.must(DeleteRole(ctx, n, OnCall))
	want("after its deletion", true)
}

// Entries from before the role must have the effect that they had then.
func TestOnCallIsAnOrdinaryNameInOldEntries(t *testing.T) {
	t.Parallel()
	n := &node{TB: t, dir: t.TempDir()}
	n.open()
	defer n.core.Close()
	n.apply(core.LeadCommit("n1", testEpoch, 0))
	n.apply(core.FeatureCommit(feature.OnCallRole-1, 0))
	n.wantCode(DeleteRole(t.Context(), n, OnCall), event.CodeNotFound)
	n.must(SetRole(t.Context(), n, Role{Name: OnCall, Grants: []Grant{sees}}))
	if _, edition := n.rights.Of(Anonymous); edition != 0 {
		t.Errorf("a new role began edition %d", edition)
	}
}

// A batch may have the deletion of a token and later events.
func TestRightsAreGoneBeforeViewsShowLaterEntries(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	hash := HashToken("edri_x")
	n.must(AddToken(t.Context(), n, Token{Hash: hash, Name: "ann"}))
	n.entry(core.InternalCommit(ops.DeleteToken, (&tokenOp{hash: hash[:]}).encode(), 0)) // without Notify
	if _, ok := n.rights.Token("edri_x", time.Time{}); ok {
		t.Error("the token is still valid")
	}
}

func TestNamesThatWouldDoHarmAreRefused(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	token := TokenPrefix + strings.Repeat("aB", 21) + "c"
	n.wantCode(AddToken(t.Context(), n, Token{Name: token}), event.CodeInvalid)
	n.wantCode(Bind(t.Context(), n, "token/"+token, Reader), event.CodeInvalid)
	n.wantCode(Bind(t.Context(), n, "cert/", Reader), event.CodeInvalid)
	n.wantCode(Unbind(t.Context(), n, "cert/", Reader), event.CodeNotFound) // older clusters may have it
}
