package server

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func TestAnErasureTakesTheRequestsOfDeletedHistories(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	asking := workflows.Define("asking", 1, func(ctx workflows.Context, in string) (string, error) {
		ask := workflows.NewRequest[article, price]("price.asked")
		if _, err := ask.Do(ctx, article{in}); err != nil {
			return "", err
		}
		_, err := workflows.NewRequest[article, price]("price.asked", workflows.RequestOptions{Stream: "prices"}).Do(ctx, article{in})
		return "", err
	})
	for name, how := range map[string]struct{ byRule, erases bool }{
		"hidden by a rule": {true, false}, "erased after a rule": {true, true}, "erased after a purge": {false, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := single(t)
			g := newGateOf(t, cfg)
			must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
			g.answer(g.admin, 1, func(context.Context, article) (price, error) { return price{3}, nil })
			stop := g.workAs(access.Admin, asking)
			for _, id := range []string{"customer/a/1", "customer/ab"} {
				must[string](t)(g.startFlow(asking, id, id).Result(g.ctx))
				g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: id}))
			}
			stop()
			// The router holds an answered request for an hour.
			g.restartWith(cfg, Options{Tune: func(c *consensus.Config) {
				c.Clock = func() time.Time { return time.Now().Add(2 * time.Hour) }
			}})
			if how.byRule {
				must[[]client.RetentionRule](t)(g.admin.SetRetentionRule(g.ctx, client.RetentionRule{StreamPrefix: "run/", Age: time.Second}))
				g.shows(string(event.CodeNotFound), func() (string, error) {
					_, err := g.admin.Stream(g.ctx, "run/customer/a/1", client.ReadOptions{})
					return string(event.CodeOf(err)), nil
				})
			} else {
				must[int](t)(g.admin.PurgeStreams(g.ctx, "run/"))
			}
			if how.erases {
				g.fine(g.admin.WaitErased(g.ctx, must[event.Position](t)(g.admin.Erase(g.ctx)), nil))
			}

			must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
			left := g.read(access.Admin, client.Query{TypePrefix: "price.asked"})
			if len(left) != 4 {
				t.Errorf("%d requests and responses are left, want the 4 of the other customer", len(left))
			}
			for _, e := range left {
				if strings.HasPrefix(e.Extensions[event.AttrCorrelation].String(), "customer/a/") {
					t.Errorf("%s in %s is left", e.Type, e.Stream)
				}
			}
		})
	}
}

func TestAnErasureTakesTheDeadLetterReportsOfExpiredEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	m := must[*managers.Manager](t)(managers.New("mails", managers.Config{Start: managers.Start{First: true}}))
	managers.Handle(m, "signed.up", func(_ context.Context, d managers.Delivery) (managers.Effects, error) {
		return managers.Effects{}, managers.Reject(errors.New("no address for " + d.ID))
	})
	ctx, cancel := context.WithCancel(g.ctx)
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx, g.admin) }()
	g.put("customer/a/profile", "signed.up", "ann")
	g.put("customer/ab", "signed.up", "bob")
	reports := client.Query{Type: "edri.deadletter"}
	g.awaitCount(2, reports)
	cancel()
	<-ended
	g.fine(g.admin.DeleteSubscription(g.ctx, "mails"))
	must[[]client.RetentionRule](t)(g.admin.SetRetentionRule(g.ctx, client.RetentionRule{StreamPrefix: "customer/", Age: time.Second}))
	g.awaitCount(0, client.Query{StreamPrefix: "customer/"})
	g.fine(g.admin.WaitErased(g.ctx, must[event.Position](t)(g.admin.Erase(g.ctx)), nil))
	g.awaitCount(2, reports)

	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	if left := g.read(access.Admin, reports); len(left) != 1 || !strings.Contains(string(left[0].Data), "bob") {
		t.Errorf("got the reports %v, want only bob's", left)
	}
}
