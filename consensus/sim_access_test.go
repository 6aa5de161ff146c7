package consensus_test

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// withAccess makes every node have rights, which it returns by the nodes' names: those of their
// last start.
func (c *simCluster) withAccess() map[string]*access.Access {
	rights := map[string]*access.Access{}
	c.tune = func(name string, cfg *consensus.Config) {
		rights[name] = access.New()
		mux, err := core.NewMux(rights[name])
		if err != nil {
			c.Fatalf("mux: %v", err)
		}
		cfg.Machines = mux
	}
	return rights
}

// A cluster can begin without rights for anonymous.
func TestAClusterBeginsWithItsFirstCommits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		rights := c.withAccess()
		tune := c.tune
		c.tune = func(name string, cfg *consensus.Config) {
			tune(name, cfg)
			op, body := access.StartClosed()
			cfg.First = [][]byte{core.InternalCommit(op, body, 0)}
		}
		c.startAll()
		c.eventually("all are ready", c.allReady)
		for name, a := range rights {
			if r, edition := a.Of(access.Anonymous); r.Everything() || edition != 1 {
				t.Errorf("on %s anonymous may do everything: %v, in edition %d", name, r.Everything(), edition)
			}
			if r, _ := a.Of(access.FirstUser); !r.Everything() {
				t.Errorf("on %s the first user is no administrator", name)
			}
		}
		if _, err := submit(c.node(c.leader()), alone(add("a", "1"))); err != nil {
			t.Errorf("a commit got %v", err)
		}
	})
}

// A node refuses the keys that were revoked while it was away, whether it learns of them from
// entries or from a snapshot, and from its disk as soon as it is open.
func TestEveryNodeObeysRevokedKeys(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := &simLedger{acked: map[string]event.Position{}}
		c := newSimCluster(t)
		defer c.endAll()
		rights := c.withAccess()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		revoke := func(key access.Key) {
			t.Helper()
			c.eventually("a key is revoked", func() bool {
				leader := c.leader()
				return leader != "" && access.Revoke(t.Context(), c.node(leader), key, "stolen") == nil
			})
		}
		first, second, third := access.Key{1}, access.Key{2}, access.Key{3}
		revoke(first)
		c.eventually("n3 refuses the first key", func() bool { return rights["n3"].Revoked(first) })
		revoked, err := c.node("n3").Status()
		if err != nil {
			t.Fatal(err)
		}
		c.eventually("n3 has written it to its disk", func() bool {
			status, err := c.node("n3").Status()
			return err == nil && status.DurableIndex >= revoked.AppliedIndex
		})
		c.end("n3", true)
		c.start("n3")
		if !rights["n3"].Revoked(first) || rights["n3"].Revoked(second) {
			t.Errorf("a node that starts refuses the first key: %v, the second: %v", rights["n3"].Revoked(first), rights["n3"].Revoked(second))
		}

		c.end("n3", true)
		revoke(second)
		session := c.openSession()
		for i := range uint64(60) {
			c.append(l, session, i+1)
		}
		for _, name := range []string{"n1", "n2"} {
			c.eventually(name+" truncates its log", func() bool { return c.node(name).Compact() == nil })
		}
		c.start("n3")
		c.eventually("n3 refuses the second key", func() bool { return rights["n3"].Revoked(second) })
		if _, err := os.Stat(filepath.Join(c.dir, "n3", "data-000002", "origin.json")); err != nil {
			t.Errorf("n3 did not install a snapshot: %v", err)
		}
		revoke(third)
		c.eventually("n3 refuses the third key", func() bool { return rights["n3"].Revoked(third) })
		if !rights["n3"].Revoked(first) || !rights["n3"].Revoked(second) {
			t.Error("n3 has forgotten earlier keys")
		}
	})
}

var _ consensus.Grants = (*access.Rights)(nil)

// When a role was taken away, no commit follows that needed it, whichever node took the commit and
// however far it had come.
func TestNoCommitFollowsTheLossOfItsRight(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		rights := c.withAccess()
		c.startAll()
		c.eventually("all are ready", c.allReady)
		ctx, n1 := t.Context(), c.node("n1")
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		grants := []access.Grant{{May: []core.Verb{core.Append}, Names: map[core.Object][]string{core.Streams: {"ann/*"}}}}
		must(access.SetRole(ctx, n1, access.Role{Name: "ann", Grants: grants}))
		must(access.Unbind(ctx, n1, access.Anonymous, access.Admin))

		stop := make(chan struct{})
		var writers sync.WaitGroup
		var stored, denied atomic.Int64
		defer writers.Wait()
		defer close(stop)
		for _, name := range c.names {
			node, known := c.node(name), rights[name]
			caller := consensus.Caller{Principal: "token/ann", Grants: func() (consensus.Grants, uint64) { return known.Of("token/ann") }}
			writers.Go(func() {
				for i := 0; sleep(stop, time.Millisecond); i++ {
					switch code := submitAs(t, node, caller, alone(add("ann/"+name, fmt.Sprint(name, i))))[0]; code {
					case "":
						stored.Add(1)
					case event.CodeDenied:
						denied.Add(1)
					default:
						t.Errorf("%s answers %s", name, code)
					}
				}
			})
		}
		written := func(name string) (total event.Revision) {
			v := c.node(name).View()
			defer v.Close()
			streams, _, err := v.Streams("ann/", "", 10)
			must(err)
			for _, s := range streams {
				total += s.Revision
			}
			return total
		}
		for round := range 30 {
			name := c.names[round%len(c.names)]
			must(access.Bind(ctx, c.node(name), "token/ann", "ann"))
			before := stored.Load()
			c.eventually("ann writes", func() bool { return stored.Load() > before+5 })
			must(access.Unbind(ctx, c.node(name), "token/ann", "ann"))
			last, refused := written(name), denied.Load()
			c.eventually("ann is refused", func() bool { return denied.Load() > refused+10 })
			if now := written(name); now != last {
				t.Fatalf("round %d: %d events were stored after the right for them was gone", round, now-last)
			}
		}
	})
}
