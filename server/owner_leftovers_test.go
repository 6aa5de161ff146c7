package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/workflows"
)

func (g *gate) restartWith(cfg config.Config, o Options) {
	g.Helper()
	g.admin.Close()
	g.fine(g.stop())
	g.running = startWith(g.T, cfg, o)
	g.awaitReady(g.T)
	g.admin = g.as(access.Admin)
}

// awaitCount waits until a query selects a number of events.
func (g *gate) awaitCount(want int, q client.Query) {
	g.Helper()
	g.shows(strconv.Itoa(want), func() (string, error) { return strconv.Itoa(len(g.read(access.Admin, q))), nil })
}

func TestOutputThatIsWrittenAfterAnErasureIsPurged(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	const id = "customer/c-3/doc"
	late := g.terminatedRun("convert", id)
	must[client.OwnerErasure](t)(g.admin.Owner("customer/c-3").Erase(g.ctx, client.RefuseOpenRuns))
	must[client.Appended](t)(g.admin.Append(g.ctx, runoutput.StreamPrefix+id, event.ExpectAny, late.Part()))
	g.awaitCount(0, client.Query{Stream: runoutput.StreamPrefix + id})
}

func TestAnErasureTakesTheKeptHistoriesOfDeletedDescendants(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	leaf := workflows.Define("leaf", 1, func(_ workflows.Context, in string) (string, error) { return in, nil })
	child := workflows.Define("child", 1, func(ctx workflows.Context, in string) (string, error) {
		_, first := leaf.RunChild(ctx, in, workflows.ChildOptions{ID: "deleted", Reuse: "always"})
		_, second := leaf.RunChild(ctx, in, workflows.ChildOptions{ID: "existing", Reuse: "always"})
		return in, errors.Join(first, second)
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		return child.RunChild(ctx, in, workflows.ChildOptions{ID: "child", Reuse: "always"})
	})
	defer g.workAs(access.Admin, parent, child, leaf)()
	histories := func() (text string) {
		for _, e := range g.read(access.Admin, client.Query{StreamPrefix: event.RunStreamPrefix}) {
			text += fmt.Sprintln(e.Stream, e.ID, string(e.Data))
		}
		return text
	}
	var want string
	for _, owner := range []string{"customer/b", "customer/a"} {
		want = histories()
		must[string](t)(g.startFlow(parent, owner, owner).Result(g.ctx))
		for _, id := range []string{owner, "child", "deleted"} {
			g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: id}))
		}
	}
	receipt := must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	if got := histories(); got != want || receipt.Counts.Runs != 1 || receipt.Counts.Histories != 4 {
		t.Errorf("the receipt counts %+v, and the histories are\n%s\nwant\n%s", receipt.Counts, got, want)
	}
}

func TestAnErasureDeletesAContinuedGrandchildWhoseParentAndFirstRunAreDeleted(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	leaf := workflows.Define("leaf", 1, func(_ workflows.Context, isFirst bool) (string, error) {
		if isFirst {
			return "", workflows.ContinueAsNew(false)
		}
		return "", nil
	})
	child := workflows.Define("child", 1, func(ctx workflows.Context, _ string) (string, error) {
		return leaf.RunChild(ctx, true, workflows.ChildOptions{ID: "leaf"})
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		return child.RunChild(ctx, in, workflows.ChildOptions{ID: "child"})
	})
	defer g.workAs(access.Admin, parent, child, leaf)()
	must[string](t)(g.startFlow(parent, "customer/a", "").Result(g.ctx))
	last := must[client.Run](t)(g.admin.Run(g.ctx, client.RunID{ID: "leaf"}, client.Linearizable))
	g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: "leaf", Number: last.First}))
	g.awaitCount(1, client.Query{Stream: "run/leaf", TypePrefix: workflows.HistoryPrefix + workflows.KindStarted})
	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: "child"}))

	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	if _, err := g.admin.Run(g.ctx, client.RunID{ID: "leaf"}, client.Linearizable); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("got %v, want that the grandchild is deleted", err)
	}
}

func TestAnErasureFindsAGrandchildAfterItsParentIsSwept(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	leaf := workflows.Define("leaf", 1, func(_ workflows.Context, in string) (string, error) { return in, nil })
	child := workflows.Define("child", 1, func(ctx workflows.Context, in string) (string, error) {
		return leaf.RunChild(ctx, in, workflows.ChildOptions{ID: "leaf-" + in})
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		return child.RunChild(ctx, in, workflows.ChildOptions{ID: "child-" + in})
	})
	defer g.workAs(access.Admin, parent, child, leaf)()
	for name, id := range map[string]string{"prefix": "customer/a", "filter": "old", "other": "customer/b"} {
		must[string](t)(g.startFlow(parent, id, name).Result(g.ctx))
		g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: "child-" + name}))
	}
	g.awaitCount(0, client.Query{StreamPrefix: "run/child-"})

	owner := g.admin.Owner("customer/a")
	owner.Runs = "id = 'old'"
	must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.RefuseOpenRuns))
	for name, want := range map[string]event.Code{"prefix": event.CodeNotFound, "filter": event.CodeNotFound, "other": ""} {
		if _, err := g.admin.Run(g.ctx, client.RunID{ID: "leaf-" + name}, client.Linearizable); event.CodeOf(err) != want {
			t.Errorf("the grandchild of %s: got %v, want the code %q", name, err, want)
		}
	}
}

func TestARunTakesItsResponsesAlongAfterItsRequestsHaveLeftTheDisks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	g := newGateOf(t, cfg)
	asked, release := make(chan struct{}, 1), make(chan struct{})
	g.answer(g.admin, 1, func(ctx context.Context, a article) (price, error) {
		if a == (article{"unread"}) {
			asked <- struct{}{}
			select {
			case <-release:
			case <-ctx.Done():
			}
		}
		return price{3}, nil
	})
	responses := client.Query{TypePrefix: "price.asked.response"}
	asking := workflows.Define("asking", 1, func(ctx workflows.Context, in string) (string, error) {
		_, err := workflows.NewRequest[article, price]("price.asked").Do(ctx, article{in})
		return "", err
	})
	stop := g.workAs(access.Admin, asking)
	for _, id := range []string{"customer/a", "kept"} {
		must[string](t)(g.startFlow(asking, id, "tea").Result(g.ctx))
	}
	// This run has no worker when its response arrives, so its history does not name the response.
	g.startFlow(asking, "deleted", "unread")
	<-asked
	stop()
	close(release)
	g.awaitCount(3, responses)
	g.fine(g.admin.TerminateRun(g.ctx, client.RunID{ID: "deleted"}, ""))
	// The router holds an answered request for an hour.
	g.restartWith(cfg, Options{Tune: func(c *consensus.Config) {
		c.Clock = func() time.Time { return time.Now().Add(2 * time.Hour) }
	}})
	must[[]client.RetentionRule](t)(g.admin.SetRetentionRule(g.ctx, client.RetentionRule{StreamPrefix: "/workflows/", Age: time.Second}))
	g.awaitCount(0, client.Query{StreamPrefix: "/workflows/"})
	g.fine(g.admin.WaitErased(g.ctx, must[event.Position](t)(g.admin.Erase(g.ctx)), nil))
	g.awaitCount(3, responses)

	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	if left := g.read(access.Admin, responses); len(left) != 2 {
		t.Errorf("the erasure has left %d responses, want 2", len(left))
	}
	g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: "deleted"}))
	g.awaitCount(1, responses)
}

func TestTheLogNamesAFailedRunAndQuotesNoError(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg, path := single(t), filepath.Join(t.TempDir(), "log")
	file := must[*os.File](t)(os.Create(path))
	t.Cleanup(func() { _ = file.Close() })
	g := newGateOf(t, cfg)
	g.restartWith(cfg, Options{Logger: slog.New(slog.NewTextHandler(file, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	broken := workflows.Define("broken", 1, func(_ workflows.Context, in string) (string, error) { panic("no address for " + in) })
	defer g.workAs(access.Admin, broken)()
	g.startFlow(broken, "customer/c-3", "ann@example.com")
	var logged string
	await(g.ctx, t, "the alarm in the log", func() bool {
		logged = string(must[[]byte](t)(os.ReadFile(path)))
		return strings.Contains(logged, "The first is customer/c-3/")
	})
	if strings.Contains(logged, "ann@") || !strings.Contains(logged, "with an error of the type panic") {
		t.Errorf("the log is\n%s", logged)
	}
	if alarms := g.alarmsFor(g.admin); !strings.Contains(alarms, "no address for ann@example.com") {
		t.Errorf("the alarms are %s", alarms)
	}
}

func TestDeadLettersOfPurgedEventsCountOnlyIfTheyHoldEventsBack(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	configs := map[string]event.Subscription{"skips": {}, "holds": {OrderingKey: event.OrderByStream, OnDead: event.OnDeadHold}}
	for name, s := range configs {
		m := must[*managers.Manager](t)(managers.New(name, managers.Config{Subscription: s, Start: managers.Start{First: true}}))
		managers.Handle(m, "signed.up", func(context.Context, managers.Delivery) (managers.Effects, error) {
			return managers.Effects{}, managers.Reject(errors.New("unreadable"))
		})
		g.background(func(ctx context.Context) error { return m.Run(ctx, g.admin) })
	}
	for _, stream := range []string{"customer/a", "purged", "kept"} {
		g.put(stream, "signed.up", stream)
	}
	dead := func() (string, error) {
		skips, _ := g.admin.Subscription(g.ctx, "skips", client.Linearizable) // the managers may not have subscribed yet
		holds, _ := g.admin.Subscription(g.ctx, "holds", client.Linearizable)
		return fmt.Sprint(skips.Dead, holds.Dead), nil
	}
	g.shows("3 3", dead)
	g.fine(g.admin.PurgeStream(g.ctx, "purged", 2))
	g.shows("2 3", dead)
	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	g.shows("1 3", dead)
}

func TestAnErasureTakesTheBlobOfAGrandchildFromBeforeTheUpgrade(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.HoldFeatureLevel = true
	g := newGateOf(t, cfg)
	leaf := workflows.Define("leaf", 1, func(_ workflows.Context, in string) (string, error) { return in, nil })
	child := workflows.Define("child", 1, func(ctx workflows.Context, in string) (string, error) {
		return leaf.RunChild(ctx, in, workflows.ChildOptions{ID: "leaf-" + in})
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		return child.RunChild(ctx, in, workflows.ChildOptions{ID: "child-" + in})
	})
	stop := g.workAs(access.Admin, parent, child, leaf)
	names := []string{"a", "b"}
	for _, name := range names {
		must[string](t)(g.startFlow(parent, "customer/"+name, name).Result(g.ctx))
	}
	stop()
	cfg.HoldFeatureLevel = false
	g.restartWith(cfg, Options{})
	await(g.ctx, t, "the new level", func() bool { return must[client.Status](t)(g.admin.Status(g.ctx)).FeatureLevel >= feature.Owners })
	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(false)}))
	blobs := map[string]string{}
	for _, name := range names {
		blobs[name] = must[client.Blob](t)(g.admin.PutBlob(g.ctx, "leaf-"+name, strings.NewReader(name), client.BlobOptions{})).ID
		for _, id := range []string{"leaf-", "child-", "customer/"} {
			g.fine(g.admin.DeleteRun(g.ctx, client.RunID{ID: id + name}))
		}
	}
	g.awaitCount(0, client.Query{StreamPrefix: event.RunStreamPrefix}) // so only its claim leads to a blob

	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	g.wantBlob(g.admin, blobs["b"], []byte("b"))
	if u := must[client.BlobUsage](t)(g.admin.BlobUsage(g.ctx)); u.Blobs != 1 {
		t.Errorf("%d blobs are left, want only that of customer/b", u.Blobs)
	}
}
