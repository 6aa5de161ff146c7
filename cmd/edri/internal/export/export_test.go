package export

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/origin"
)

func (l lake) awaitFirst(p event.Position) {
	l.await("retention", func() bool { return must(l.Retention(l.ctx, client.Linearizable)).First >= p })
}

func TestALaterRunGoesBeyondToAndUntil(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.wantExport(Config{}, nil)
	l.append("order/1", 3, 1)
	l.wantExport(Config{Query: client.Query{Until: time.Unix(1, 0)}}, nil)
	l.want()
	l.wantExport(Config{Query: client.Query{To: 1}}, nil)
	l.want(1)
	l.wantExport(Config{Query: client.Query{To: 100}}, nil)
	l.append("order/1", 1, 1)
	l.wantExport(Config{Query: client.Query{Since: time.Now().Add(time.Hour)}}, nil) // the first run's time counts
	l.want(1, 2, 3, 4)
}

func TestRetentionMakesAGap(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.append("order/1", 1, 1)
	l.wantExport(Config{}, nil)
	l.append("order/1", 4, 1)
	must(l.SetRetention(l.ctx, client.RetentionChange{Events: new(uint64(2))}))
	last := must(l.Retention(l.ctx, client.Linearizable)).Last
	l.awaitFirst(last - 1)
	l.wantExport(Config{}, ErrGap)
	l.wantExport(Config{}, ErrGap)
	l.want(1)
	l.wantExport(Config{AllowGaps: true}, nil)
	l.wantExport(Config{}, nil)
	l.want(1, last-1, last)

	l.empty().wantExport(Config{Query: client.Query{From: 1}}, ErrGap)
	l = l.empty()
	l.wantExport(Config{}, nil)
	l.want(last-1, last)
}

func TestOnlyAPurgeAheadOfABegunExportIsAGap(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	orders := Config{Query: client.Query{StreamPrefix: "order/"}}
	for _, stream := range []string{"order/1", "order/2", "order/3", "order/4", "user/1", "order/5"} {
		l.append(stream, 1, 1)
	}
	upTo := func(p event.Position) Config { return Config{Query: client.Query{StreamPrefix: "order/", To: p}} }
	check(l.PurgeStream(l.ctx, "order/2", 2))
	l.wantExport(upTo(1), nil)
	check(l.PurgeStream(l.ctx, "order/1", 2))
	check(l.PurgeStream(l.ctx, "user/1", 2))
	l.wantExport(upTo(3), nil)
	check(l.PurgeStream(l.ctx, "order/4", 2))
	l.wantExport(orders, ErrGap)
	l.want(1, 3)
	orders.AllowGaps = true
	l.wantExport(orders, nil)
	l.want(1, 3, 6)
}

func TestAFollowerHoldsRetentionBackWhileItIsDown(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	cfg := Config{Query: client.Query{Stream: "order/1"}}
	l.append("order/1", 1, 1)
	interrupt, wait := l.follow(cfg)
	l.await("the beginning", func() bool { return l.checkpoint().Begun })
	interrupt()
	if err := wait(); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	l.append("other", 1, 1)
	l.append("order/1", 3, 1)
	must(l.SetRetention(l.ctx, client.RetentionChange{Events: new(uint64(1))}))
	l.await("the holder", func() bool {
		holders := must(l.RetentionHolders(l.ctx, client.Linearizable))
		return len(holders) == 1 && holders[0].Name == l.checkpoint().Hold
	})
	l.wantExport(cfg, nil)
	got := l.exported()
	if len(got) != 4 {
		t.Fatalf("exported %v, want 4 events", got)
	}
	l.awaitFirst(got[3])
}

func TestAFollowerWritesNoEventThatWasPurgedWhileItWaited(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.append("order/1", 3, 1)
	var warned string
	interrupt, wait := l.follow(Config{Query: client.Query{Stream: "order/1"}, Warn: func(warning string) { warned += warning }})
	l.await("the beginning", func() bool { return l.checkpoint().Begun })
	time.Sleep(4 * pollInterval) // the events are in the spool, which nothing outside shows
	check(l.PurgeStream(l.ctx, "order/1", 3))
	interrupt()
	if err := wait(); !errors.Is(err, context.Canceled) || !strings.Contains(warned, "leaves out 2 events") {
		t.Errorf("got %v, and the warnings %q", err, warned)
	}
	l.want(3)
}

func TestAnInterruptedFollowerEndsItsFile(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.wantExport(Config{}, nil)
	l.append("order/1", 2, 1)
	check(l.PurgeStream(l.ctx, "order/1", 2)) // the warning comes in one answer with the second event
	ctx, interrupt := context.WithCancelCause(l.ctx)
	defer interrupt(nil)
	l.ctx = ctx
	l.wantExport(Config{Follow: true, Query: client.Query{HideOwn: true}, AllowGaps: true, Warn: func(string) { interrupt(errKilled) }}, errKilled)
	l.want(2)
}

func TestOnlyTheAuditOfTheHoldWaitsForMidnight(t *testing.T) {
	t.Parallel()
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		after     time.Duration
		looked    event.Position
		news, due bool
	}{
		{time.Minute, 9, true, false},
		{time.Hour, 1, true, true},
		{time.Hour, 9, false, true},
		{time.Hour, 1, false, false},
		{12 * time.Hour, 1, false, true},
		{12 * time.Hour, 0, false, false},
	} {
		r := run{Config: Config{Every: time.Hour}, flushed: noon, looked: c.looked, news: c.news}
		if r.isDue(noon.Add(c.after)) != c.due {
			t.Errorf("wrong answer for %+v", c)
		}
	}
}

func TestOtherRightsToReadStopAnExport(t *testing.T) {
	slow.Test(t)
	open := setup(t)
	as := func(name string) lake {
		check(open.BindRole(open.ctx, "token/"+name, name))
		return open.connect(open.Servers()[0], must(open.CreateToken(open.ctx, name, time.Time{})))
	}
	admin := as("admin")
	grant := func(streams ...string) {
		check(admin.SetRole(admin.ctx, client.Role{Name: "lake", Grants: []client.Grant{
			{May: []string{"read"}, Names: map[string][]string{"streams": streams}},
			{May: []string{"define", "control", "append"}, Names: map[string][]string{"subscriptions": {"export-*"}, "streams": {"dead/export-*"}}},
		}}))
	}
	grant("order/*")
	l := as("lake")
	check(admin.UnbindRole(admin.ctx, "anonymous", "admin"))
	cfg := Config{Every: 20 * time.Millisecond, Query: client.Query{StreamPrefix: "order/"}}
	admin.append("order/eu/1", 1, 1)
	admin.wantExport(cfg, nil)

	_, wait := l.follow(cfg)
	grant("order/*", "user/*")
	admin.append("order/us/1", 1, 1)
	l.awaitRows(2)
	grant("order/eu/*")
	admin.append("order/us/2", 1, 1)
	admin.append("order/eu/2", 1, 1)
	if err := wait(); !errors.Is(err, ErrMismatch) {
		t.Fatalf("the follower returned %v, want other rights", err)
	}
	l.wantExport(cfg, ErrMismatch)
	grant("*")
	l.wantExport(cfg, nil)
	if len(l.exported()) != 4 {
		t.Errorf("exported %v, want 4 events", l.exported())
	}

	grant("user/*")
	if err := l.empty().export(cfg); event.CodeOf(err) != event.CodeDenied {
		t.Errorf("without a right to the selection: %v, want denied", err)
	}
	for e := range admin.Read(admin.ctx, client.Query{Type: "edri.control.moved"}) {
		if !new(run).isAuditOfHold(&e) {
			t.Errorf("%s is not known as the audit of a hold", e.Data)
		}
	}
}

// integration/meetings has real restores.
func TestAnExportGoesOnOnlyInAHistoryWithItsEvents(t *testing.T) {
	t.Parallel()
	at := func(epoch byte, after event.Position) origin.Branch {
		return origin.Branch{Epoch: event.Epoch{epoch}, After: after}
	}
	first := at(1, 0)
	for name, c := range map[string]struct {
		was, now         origin.Lineage
		pending, through event.Position
		want             error
	}{
		"nothing lost":            {origin.Lineage{first}, origin.Lineage{first, at(2, 30)}, 0, 20, nil},
		"unselected events lost":  {origin.Lineage{first}, origin.Lineage{first, at(2, 10)}, 0, 10, nil},
		"the last event lost":     {origin.Lineage{first}, origin.Lineage{first, at(2, 9)}, 0, 20, ErrRestored},
		"a pending event lost":    {origin.Lineage{first}, origin.Lineage{first, at(2, 22)}, 25, 20, ErrRestored},
		"back to the original":    {origin.Lineage{first, at(2, 5)}, origin.Lineage{first}, 0, 20, ErrRestored},
		"another cluster":         {origin.Lineage{first}, origin.Lineage{at(2, 0)}, 0, 20, ErrMismatch},
		"an older node answers":   {origin.Lineage{first, at(2, 5)}, origin.Lineage{at(2, 0)}, 0, 20, nil},
		"begun with an older one": {origin.Lineage{at(2, 0)}, origin.Lineage{first, at(2, 5), at(3, 15)}, 0, 15, nil},
	} {
		state := checkpoint{Lineage: c.was.Append(nil), Last: 10, Through: 20, Pending: File{Last: c.pending}}
		if err := state.moveTo(c.now); !errors.Is(err, c.want) || state.Through != c.through {
			t.Errorf("%s: %v at %d, want %v at %d", name, err, state.Through, c.want, c.through)
		}
	}
}
