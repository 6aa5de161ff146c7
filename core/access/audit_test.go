package access

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

func TestEachChangeOfRightsLeavesAnEvent(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ctx := t.Context()
	token := Token{Hash: HashToken(TokenPrefix + "secret"), Name: "billing", Ends: time.Unix(1000, 5)}
	id, key := hex.EncodeToString(token.Hash[:4]), Key{0xab}
	for _, step := range []struct {
		change func() error
		want   string // type and data of its event; "": none
	}{
		{func() error {
			return SetRole(ctx, n, Role{Name: "clerk", Limit: Limit{Requests: 5}, Grants: []Grant{{[]core.Verb{core.Append, core.Read}, map[core.Object][]string{core.Streams: {"a/*", `"`}, core.Sources: {"/a"}}}}})
		}, `edri.role.set {"role":"clerk","grants":[{"may":["append","read"],"sources":["/a"],"streams":["a/*","\""]}],"limit":{"requests":5}}`},
		{func() error { return Bind(ctx, n, "token/billing", "clerk") }, `edri.role.bound {"principal":"token/billing","role":"clerk"}`},
		{func() error { return Bind(ctx, n, "token/billing", "clerk") }, ""},
		{func() error { return Unbind(ctx, n, "token/billing", "clerk") }, `edri.role.unbound {"principal":"token/billing","role":"clerk"}`},
		{func() error { return DeleteRole(ctx, n, "clerk") }, `edri.role.deleted {"role":"clerk"}`},
		{func() error { return AddToken(ctx, n, token) }, `edri.token.created {"name":"billing","id":"` + id + `","ends":"1970-01-01T00:16:40.000000005Z"}`},
		{func() error { return AddToken(ctx, n, token) }, ""},
		{func() error { return DeleteToken(ctx, n, token.Hash) }, `edri.token.deleted {"name":"billing","id":"` + id + `","ends":"1970-01-01T00:16:40.000000005Z"}`},
		{func() error { return Revoke(ctx, n, key, "old laptop") }, `edri.key.revoked {"key":"ab` + strings.Repeat("0", 62) + `","name":"old laptop"}`},
		{func() error { return Restore(ctx, n, key) }, `edri.key.restored {"key":"ab` + strings.Repeat("0", 62) + `","name":"old laptop"}`},
	} {
		n.asker = "client/" + step.want[:min(10, len(step.want))]
		last := n.last()
		n.must(step.change())
		if step.want == "" {
			if n.last() != last {
				t.Error("a repeat left an event")
			}
			continue
		}
		if n.last() != last+1 {
			t.Fatalf("%d events instead of %q", n.last()-last, step.want)
		}
		v := n.core.View()
		r, err := v.Journal().Get(last + 1)
		v.Close()
		n.must(err)
		e, err := event.DecodeEvent(r.Event)
		n.must(err)
		if rule := (core.Rule{TypePrefix: e.Type}); !rule.EndsAudit() {
			t.Errorf("a rule may end %s", e.Type)
		}
		if got := e.Type + " " + string(e.Data); got != step.want || r.Stream != event.AuditStream || r.Actor != n.asker {
			t.Errorf("got %s in %s by %s\nwant %s in %s by %s", got, r.Stream, r.Actor, step.want, event.AuditStream, n.asker)
		}
	}
	last := n.last()
	n.wantCode(DeleteRole(ctx, n, "clerk"), event.CodeNotFound)
	if n.last() != last {
		t.Error("a refused change left an event")
	}
}

// last returns the position of the last event.
func (n *node) last() event.Position {
	v := n.core.View()
	defer v.Close()
	return v.Mark.Last
}
