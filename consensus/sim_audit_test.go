package consensus_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// audited returns the type and the actor of each event in a node's audit stream.
func (c *simCluster) audited(name string) (list []string) {
	c.Helper()
	v := c.node(name).View()
	defer v.Close()
	for p := max(v.Journal().First(), 1); p <= v.Journal().Last(); p++ {
		r, err := v.Journal().Get(p)
		if event.CodeOf(err) == event.CodeCompacted { // purged
			continue
		}
		if err != nil {
			c.Fatalf("position %d: %v", p, err)
		}
		if r.Stream == event.AuditStream {
			list = append(list, typeOf(c, &r)+" "+r.Actor)
		}
	}
	return list
}

func typeOf(c *simCluster, r *log.Record) string {
	h, err := event.ScanHeader(r.Event)
	if err != nil {
		c.Fatalf("event at %d: %v", r.Position, err)
	}
	return string(h.Type)
}

func TestEveryNodeKnowsWhoAskedForAChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.withAccess()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		ctx := t.Context()
		for _, name := range c.names {
			if err := access.Bind(consensus.AskedBy(ctx, "client/"+name), c.node(name), "token/"+name, access.Admin); err != nil {
				t.Fatal(err)
			}
		}
		if err := access.Unbind(ctx, c.node("n1"), access.Anonymous, access.Admin); err != nil {
			t.Fatal(err)
		}
		want := []string{"edri.role.bound client/n1", "edri.role.bound client/n2", "edri.role.bound client/n3", "edri.role.unbound "}
		for _, name := range c.names {
			c.eventually(name+" has the events", func() bool { return slices.Equal(c.audited(name), want) })
		}

		node := c.node("n1")
		for _, stream := range []string{event.AuditStream, event.TypesStream} {
			if err := node.PurgeStream(ctx, stream, 2); event.CodeOf(err) != event.CodeInvalid {
				t.Errorf("a purge of %s: %v", stream, err)
			}
		}
		for _, r := range []struct {
			stream, typ string
			want        event.Code
		}{
			{"edri/", "", event.CodeInvalid},
			{"", "edri.", event.CodeInvalid},
			{"", "edri.role.bound", event.CodeInvalid},
			{"", "edri.types.applied", event.CodeInvalid},
			{"", "edri.kv.", ""},
			{"edri/", "order.", ""},
			{"edri/audits", "", ""},
		} {
			if err := node.SetRule(ctx, core.Rule{StreamPrefix: r.stream, TypePrefix: r.typ, Age: time.Hour}); event.CodeOf(err) != r.want {
				t.Errorf("a rule for streams %q and types %q: %v, want %q", r.stream, r.typ, err, r.want)
			}
		}
	})
}

func TestTheClustersOwnChangesTellWhoAsked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.first = slices.Clone(c.names)
		c.tune = func(_ string, cfg *consensus.Config) { cfg.Security = &transport.Security{} } // nodes have names
		c.startAll()
		c.eventually("all are ready", c.allReady)
		c.letLeave()
		l := &simLedger{acked: map[string]event.Position{}}
		c.append(l, c.openSession(), 1)
		ctx := consensus.AskedBy(t.Context(), "client/ann")
		asked := c.others(c.leader())[0] // which passes it on
		node, day := c.node(asked), 24*time.Hour
		for i, change := range []func() error{
			func() error { return node.SetRetention(ctx, consensus.RetentionChange{Age: &day}) },
			func() error { return node.SetRule(ctx, core.Rule{StreamPrefix: "order/", Age: day}) },
			func() error { return node.PurgeStream(ctx, "s", 2) },
			func() error { _, err := node.Erase(ctx); return err },
			func() error { _, err := node.ExpectReplacement(ctx, "n2", ""); return err },
			func() error { _, err := node.ForgetReplacement(ctx, "n2", ""); return err },
		} {
			if err := change(); err != nil {
				t.Fatalf("change %d: %v", i, err)
			}
		}
		gone := c.others(asked)[0]
		if _, err := node.RemoveMember(ctx, gone, false); err != nil {
			t.Fatal(err)
		}
		c.drop(gone)
		c.join("n4")
		want := []string{
			"edri.erasure client/ann", "edri.members.changed client/ann", "edri.members.changed node/n4",
			"edri.members.changing client/ann", "edri.members.changing node/n4",
			"edri.replacement.dropped client/ann", "edri.replacement.expected client/ann",
			"edri.retention.set client/ann", "edri.retention.set client/ann", "edri.stream.purged client/ann",
		}
		for _, name := range c.names {
			c.eventually(name+" has the events", func() bool {
				got := c.audited(name)
				slices.Sort(got)
				return slices.Equal(got, want)
			})
		}
	})
}
