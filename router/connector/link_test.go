package connector

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/log"
)

var orders = []string{"order"}

// eachWay runs a test with a link that sends, and with a link that receives.
func eachWay(t *testing.T, config func(*edriv1.LinkConfig), test func(t *testing.T, w *world, from, to *cluster, flow func() *edriv1.LinkFlow)) {
	t.Parallel()
	for _, sends := range []bool{true, false} {
		inWorld(t, func(t *testing.T, w *world) {
			t.Logf("the source dials: %v", sends)
			site, hub, c := w.open("site", nil), w.open("hub", nil), &edriv1.LinkConfig{}
			if config(c); sends {
				c.Send = orders
				site.link("hub", c, nil)
				test(t, w, site, hub, func() *edriv1.LinkFlow { return site.status("hub").Sent })
			} else {
				c.Receive = orders
				site.link("hub", c, nil)
				test(t, w, hub, site, func() *edriv1.LinkFlow { return site.status("hub").Received })
			}
		})
	}
}

// retain does what a leader does for retention, and returns the first position.
func (c *cluster) retain() event.Position {
	time.Sleep(3 * lookEvery)
	v := c.state.View()
	defer v.Close()
	c.apply(core.RetainCommit(must(v.FirstRetained(c.Now())), 0))
	if due := must(v.DueRules(c.Now(), func(*core.Rule) bool { return true })); len(due) > 0 {
		c.apply(core.PassRulesCommit(due, 0))
	}
	return c.state.Meta().Mark.First
}

func (c *cluster) gaps() (list []string) {
	events, _ := c.events("edri.link.gap")
	for _, e := range events {
		_, positions, _ := strings.Cut(string(e.Data), `"from"`)
		list = append(list, positions)
	}
	return list
}

func holdFor(d time.Duration) func(*edriv1.LinkConfig) {
	return func(c *edriv1.LinkConfig) { c.MaxHoldAge = int64(d) }
}

func TestTheSourceKeepsEventsUntilTheHoldHasPassed(t *testing.T) {
	for name, retention := range map[string][]byte{
		"history": core.SettingCommit(core.SettingRetentionAge, uint64(time.Second), 0),
		"rule":    core.SetRuleCommit(core.Rule{TypePrefix: "ord", Age: time.Second}, 0),
	} {
		t.Run(name, func(t *testing.T) {
			eachWay(t, holdFor(time.Minute), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
				from.apply(retention)
				w.cutLines(w.cluster("hub"))
				held := from.put("order", 3)
				time.Sleep(30 * time.Second)
				from.retain()
				w.cut.Store(false)
				time.Sleep(2 * greetEvery)
				to.has("order", held)
				from.retain()
				if own, _ := from.events("order"); len(own) > 0 {
					t.Errorf("the source keeps %d events that have arrived", len(own))
				}

				w.cutLines(w.cluster("hub"))
				from.put("order", 2)
				time.Sleep(50 * time.Second)
				young := from.put("order", 2)
				time.Sleep(20 * time.Second)
				from.retain()
				w.cut.Store(false)
				time.Sleep(greetEvery)
				w.cluster("site").elect().stop()
				time.Sleep(greetEvery)
				to.has("order", held, young)
				if got, want := fmt.Sprint(to.gaps()), `[:"4","to":"5"}]`; got != want {
					t.Errorf("the gaps are %s, want %s", got, want)
				}
			})
		})
	}
}

func TestALinkDoesNotHoldBackARuleForOtherEvents(t *testing.T) {
	eachWay(t, holdFor(time.Hour), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
		from.apply(core.SetRuleCommit(core.Rule{TypePrefix: "metric", Age: time.Second}, 0))
		w.cutLines(w.cluster("hub"))
		ids := from.put("order", 1)
		from.put("metric", 2)
		from.retain()
		w.cut.Store(false)
		time.Sleep(greetEvery)
		to.has("order", ids)
		if left, _ := from.events("metric"); len(left)+len(to.gaps()) > 0 {
			t.Errorf("%d events are left, and the gaps are %v", len(left), to.gaps())
		}
	})
}

func TestStretchesWithoutAMatchMoveTheCursor(t *testing.T) {
	eachWay(t, holdFor(0), func(t *testing.T, _ *world, from, to *cluster, flow func() *edriv1.LinkFlow) {
		from.put("order", 1)
		time.Sleep(time.Second)
		from.put("other", 10)
		if time.Sleep(time.Second); flow().Cursor != 1 || flow().Behind != 0 {
			t.Errorf("at first the flow is %v, want the cursor 1 and nothing behind", flow())
		}
		if time.Sleep(moveEvery); flow().Cursor != 11 {
			t.Errorf("later the flow is %v, want the cursor 11", flow())
		}
		time.Sleep(2 * greetEvery)
		_, changes, _, _ := from.counts()
		_, others, _, _ := to.counts()
		time.Sleep(time.Minute)
		_, changesNow, _, _ := from.counts()
		if _, othersNow, _, _ := to.counts(); changesNow != changes || othersNow != others {
			t.Errorf("an idle link has made %d and %d commits", changesNow-changes, othersNow-others)
		}
	})
}

func TestManyPositionsMoveTheCursorAtOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		site := w.open("site", nil)
		w.open("hub", nil)
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		site.put("other", 1)
		time.Sleep(moveEvery + time.Millisecond)
		site.put("other", movePositions)
		if time.Sleep(time.Second); site.status("hub").Sent.Cursor <= movePositions {
			t.Errorf("the flow is %v", site.status("hub").Sent)
		}
	})
}

func TestIdleLinksDoNotLookAtEachCommit(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		const sites, commits = 20, 200
		hub := w.open("hub", nil)
		for i := range sites {
			w.open(fmt.Sprint("site", i), nil).link("hub", &edriv1.LinkConfig{Receive: []string{fmt.Sprint("order.", i), "stock.*"}}, nil)
		}
		synctest.Wait()
		_, _, _, before := hub.counts()
		for range commits {
			hub.put("other", 1)
			time.Sleep(2 * lookPause)
		}
		if _, _, _, views := hub.counts(); views-before > 2*commits {
			t.Errorf("%d commits took %d views", commits, views-before)
		}
		ids := hub.put("order.7", 1)
		time.Sleep(10 * time.Millisecond)
		w.cluster("site7").has("order.*", ids)
		w.cluster("site8").has("order.*")
	})
}

func TestTheRateBoundsTheCompressedBytes(t *testing.T) {
	const rate = 10_000
	eachWay(t, func(c *edriv1.LinkConfig) { c.Rate = rate }, func(t *testing.T, _ *world, from, to *cluster, flow func() *edriv1.LinkFlow) {
		var ids []string
		random := rand.NewChaCha8([32]byte{})
		for range 100 {
			data := make([]byte, 3000)
			_, _ = random.Read(data[:1000])
			ids = append(ids, from.put("order", 1, data...)...)
		}
		time.Sleep(5 * time.Second)
		if f := flow(); f.Bytes < 4*rate || f.Bytes > 6*rate || f.Behind < 40 || f.Lag < int64(4*time.Second) || f.Rate < 5 || f.Rate > 15 {
			t.Errorf("after 5 s the flow is %v", f)
		}
		time.Sleep(10 * time.Second)
		to.has("order", ids)
	})
}

func TestBothSidesRaiseAnAlarmWhileTheLineIsCut(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		site, hub := w.open("site", nil), w.open("hub", nil)
		w.cut.Store(true)
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		ids := site.put("order", 2)
		want := func(after time.Duration, atSite, atHub string) {
			t.Helper()
			time.Sleep(after)
			for c, want := range map[*cluster]string{site: atSite, hub: atHub} {
				if got, _, _, _ := c.counts(); got != want {
					t.Errorf("%s has the alarm %q, want %q", c.name, got, want)
				}
			}
		}
		const down = "link hub is down: hub.invalid: connection refused"
		want(alarmDown/2, "", "")
		want(alarmDown, down, "")
		if m := site.status("hub"); m.Sent.Behind != 2 || m.Sent.Lag < int64(alarmDown) || time.Since(time.Unix(0, m.Since)) < alarmDown {
			t.Errorf("the link is %v", m)
		}
		w.cut.Store(false)
		want(greetEvery, "", "")
		hub.has("order", ids)
		w.cutLines(hub)
		want(2*alarmSilent, down, "link site is down: the other side does not call")
		w.cut.Store(false)
		must(site.leads().Pause(w.ctx, "hub", ""))
		want(2*alarmSilent, "", "")
	})
}

func TestTheDialledSideDatesAPause(t *testing.T) {
	t.Parallel()
	for side, link := range map[string]string{"hub": "site", "site": "hub"} {
		inWorld(t, func(t *testing.T, w *world) {
			site, hub := w.open("site", nil), w.open("hub", nil)
			site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
			time.Sleep(time.Minute)
			at := time.Now()
			must(w.cluster(side).leads().Pause(w.ctx, link, ""))
			time.Sleep(time.Minute)
			m := hub.status("site")
			if off := time.Unix(0, m.Since).Sub(at); m.State != statePaused || off.Abs() > 2*lookEvery {
				t.Errorf("after a pause at %s the link is %s, since %v after the pause", side, m.State, off)
			}
		})
	}
}

func TestALinkWhoseEventsDoNotArriveRaisesAnAlarm(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		var hangs atomic.Bool
		w.commit = func(apply func() []byte) ([]byte, *event.Error) {
			if hangs.Load() {
				<-w.ctx.Done()
			}
			return apply(), nil
		}
		site := w.open("site", nil)
		w.open("hub", nil)
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		hangs.Store(true)
		site.put("order", 1)
		time.Sleep(alarmStalled + 2*lookEvery)
		if got, _, _, _ := site.counts(); !strings.Contains(got, "link hub is stalled: events wait") {
			t.Errorf("the alarm is %q", got)
		}
	})
}

func TestAFaultAfterEachJoinKeepsItsAlarm(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		var full atomic.Bool
		w.commit = func(apply func() []byte) ([]byte, *event.Error) {
			if full.Load() {
				time.Sleep(100 * time.Millisecond)
				return nil, event.Errorf(event.CodeNoSpace, "the disk is full")
			}
			return apply(), nil
		}
		site, hub := w.open("site", nil), w.open("hub", nil)
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		full.Store(true)
		ids := site.put("order", 1)
		time.Sleep(alarmDown + lookEvery)
		for range 10 {
			time.Sleep(lookEvery)
			if got, _, _, _ := site.counts(); !strings.Contains(got, "the disk is full") {
				t.Fatalf("the alarm is %q", got)
			}
		}
		full.Store(false)
		time.Sleep(greetEvery)
		hub.has("order", ids)
		if got, _, _, _ := site.counts(); got != "" {
			t.Errorf("the alarm stays: %s", got)
		}
	})
}

func TestBothSidesNameARefusedEvent(t *testing.T) {
	eachWay(t, holdFor(0), func(t *testing.T, w *world, from, to *cluster, flow func() *edriv1.LinkFlow) {
		time.Sleep(time.Minute)
		to.deny("order")
		at, ids := time.Now().UnixNano(), from.put("order", 2)
		time.Sleep(2 * greetEvery)
		for _, m := range []*edriv1.Link{w.cluster("site").status("hub"), w.cluster("hub").status("site")} {
			if m.State != stateStopped || m.Since < at || !strings.Contains(m.Reason, `id "`+ids[0]) {
				t.Errorf("the link is %v", m)
			}
		}
		if f := flow(); f.Refused.GetPosition() != 1 || f.Behind != 2 {
			t.Errorf("the flow is %v", f)
		}
	})
}

func TestALinkBeginsWhereItIsTold(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		hub := w.open("hub", nil)
		first := hub.put("order", 2)
		time.Sleep(time.Second)
		at, later := hub.Now(), hub.put("order", 1)
		for name, c := range map[string]struct {
			from *edriv1.Start
			want [][]string
		}{
			"now":      {nil, nil},
			"first":    {&edriv1.Start{Start: &edriv1.Start_First{First: true}}, [][]string{first, later}},
			"position": {&edriv1.Start{Start: &edriv1.Start_Position{Position: 2}}, [][]string{first[1:], later}},
			"time":     {&edriv1.Start{Start: &edriv1.Start_Time{Time: at}}, [][]string{later}},
		} {
			site := w.open(name, nil)
			site.link("hub", &edriv1.LinkConfig{Receive: orders}, c.from)
			time.Sleep(time.Second)
			site.has("order", c.want...)
		}
	})
}

func TestALinkThatWasRemovedOfflineCanBeMadeAgain(t *testing.T) {
	t.Parallel()
	inWorld(t, func(t *testing.T, w *world) {
		site, hub := w.open("site", nil), w.open("hub", nil)
		remove := func() {
			if err := site.leads().Delete(w.ctx, consensus.Caller{}, "hub"); err != nil {
				t.Fatal(err)
			}
		}
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		w.cutLines(hub)
		remove()
		site.put("order", 1)
		w.cut.Store(false)
		site.link("hub", &edriv1.LinkConfig{Send: orders}, nil)
		ids := site.put("order", 1)
		time.Sleep(time.Second)
		hub.has("order", ids)
		if remove(); len(must(hub.leads().all())) > 0 {
			t.Error("the other side keeps the link")
		}
		site.put("order", 1)
		time.Sleep(greetEvery)
		hub.has("order", ids)
	})
}

func TestOnlyUsersNotificationsOnShortRoutesAreChosen(t *testing.T) {
	t.Parallel()
	s := selection{wants: wantsOf([]string{"*"}), destination: event.Epoch{99}}
	route := func(clusters ...byte) (o string) {
		for _, id := range clusters {
			o = string(origin.Extend(nil, o, event.Epoch{id}, 1))
		}
		return o
	}
	for _, c := range []struct {
		stream, typ, kind, origin string
		want                      bool
	}{
		{"s", "t", "", "", true}, {"s", "t", "notification", route(1, 2, 3, 4, 5, 6, 7), true},
		{"s", "t", "", route(1, 2, 3, 4, 5, 6, 7, 8), false}, {"s", "t", "", route(1, 99, 2), false},
		{"s", "t", "request", "", false}, {"s", "t", "response", "", false}, {"s", "t", "tunnel", "", false},
		{"s", "edri.link.gap", "", "", false}, {"kv/b", "t", "", "", false}, {"run/1", "t", "", "", false}, {"edri/audit", "t", "", "", false},
	} {
		h := event.Header{Type: []byte(c.typ)}
		if c.kind != "" {
			h.Kind = []byte(c.kind)
		}
		if got := s.chooses(&log.Record{Stream: c.stream, Origin: c.origin}, &h); got != c.want {
			t.Errorf("%+v is chosen: %v", c, got)
		}
	}
}

func TestCatchingUpYieldsToCommitsThatWait(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		others    int
		catchesUp bool
		percent   int // of the time that the batches get
	}{{0, true, 100}, {1, true, 50}, {64, true, 10}, {64, false, 100}} {
		synctest.Test(t, func(t *testing.T) {
			const took = 10 * time.Millisecond
			var inside, done atomic.Int32
			g := newGate(func() int { return c.others + int(inside.Load()) })
			apply := make(chan struct{}, 1) // one batch at a time
			var links sync.WaitGroup
			for range 5 {
				links.Go(func() {
					for began := time.Now(); time.Since(began) < 1000*took; done.Add(1) {
						leave := must(g.enter(t.Context(), c.catchesUp))
						inside.Add(1)
						apply <- struct{}{}
						time.Sleep(took)
						leave()
						inside.Add(-1)
						<-apply
					}
				})
			}
			links.Wait()
			if got := int(done.Load()) / 10; got < c.percent*8/10 || got > c.percent*14/10 {
				t.Errorf("%+v: the batches got %d percent", c, got)
			}
		})
	}
}

func TestBatchesOfOneEntryDoNotYieldToEachOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newGate(func() int { return 2 }) // until the entry's last batch has its result
		first, second := must(g.enter(t.Context(), true)), must(g.enter(t.Context(), true))
		time.Sleep(10 * time.Millisecond)
		first()
		time.Sleep(roundTime / 10)
		second()
		began := time.Now()
		if must(g.enter(t.Context(), true)); time.Since(began) > 0 {
			t.Errorf("the next batch waits %v", time.Since(began))
		}
	})
}

func TestTheOtherSideCannotSendWhatWasNotAskedFor(t *testing.T) {
	t.Parallel()
	s := remoteSource{selection: selection{wants: wantsOf(orders)}}
	for typ, want := range map[string]bool{"order": true, "role.granted": false} {
		b := &batch{to: 1}
		b.add(1, 0, "s", nil, event.AppendEvent(nil, &event.Event{ID: "1", Source: "/s", Type: typ}))
		if err := s.check(b); (err == nil) != want {
			t.Errorf("type %s: %v", typ, err)
		}
	}
}

// FuzzBatch holds parseBatch to this: a batch that it accepts can be split, and becomes a commit that a node
// can check.
func FuzzBatch(f *testing.F) {
	b := &batch{to: 9}
	for p := range event.Position(3) {
		b.add(p+1, 1, "s", origin.Copy(nil, "", origin.Lineage{{Epoch: event.Epoch{1}}}, 1, p+1), event.AppendEvent(nil, &event.Event{ID: p.String(), Source: "/s", Type: "t"}))
	}
	f.Add(b.rows)
	f.Add(b.rows[:len(b.rows)-1])
	f.Fuzz(func(t *testing.T, rows []byte) {
		b, err := parseBatch((&batch{to: 9, count: 1, rows: rows}).message(false))
		if err != nil || b.count == 0 {
			return
		}
		head, rest := b.split(b.count / 2)
		if head.to != rest.from || head.count+rest.count != b.count || rest.first().position != rest.from+1 {
			t.Fatalf("%+v is split into %+v and %+v", b, head, rest)
		}
		_, err = core.CheckCommit(rest.commit("l", event.Epoch{1}, "p/"), event.DefaultLimits())
		if strings.Contains(fmt.Sprint(err), "decode commit") {
			t.Fatal(err)
		}
	})
}
