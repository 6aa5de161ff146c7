package browser

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

// One scene serves the pages of subscriptions, runs, keys, schedules, types, links, tunnels and access.
func init() {
	var scene *consoletest.Scene
	consolePages = append(consolePages, consolePage{
		Name:  "scene",
		Empty: []string{"subscriptions", "runs", "failures", "workers", "queues", "keys", "schedules", "types", "links", "tunnels", "access"},
		Fill: func(t *testing.T, c *consoleCluster) []string {
			hub, err := cluster.Start(t.Context(), cluster.Config{Dir: t.TempDir(), Binaries: programs, Nodes: 1})
			must(t, err)
			t.Cleanup(func() { _ = hub.Close() })
			must(t, hub.WaitReady(t.Context()))
			scene = consoletest.Fill(t, c.client, hub.URLs()[0])
			steps := 450
			if os.Getenv("EDRI_SOAK") != "" {
				steps = 5000
			}
			paths := append(slices.Concat(scene.Paths, scene.HostilePaths), scene.Import(steps))
			if os.Getenv("EDRI_SOAK") == "" { // these look like other pages
				paths = slices.DeleteFunc(paths, regexp.MustCompile(`archive|invoices|status=|blocked|retrying|failed|lamp|desk|reminders|report|schedule.name=%|type.name=[^i]|paid|depot|queue.name=[^e]`).MatchString)
			}
			return paths
		},
		Act: func(t *testing.T, c *consoleCluster, tab *consoleTab) {
			scene.Mended.Store(true)
			for _, use := range []func(sceneUser){
				sceneUser.useMenus, sceneUser.useTimeline, sceneUser.useSubscriptions, sceneUser.useRun, sceneUser.useRuns, sceneUser.useQueues, sceneUser.useKeys,
				sceneUser.useSchedules, sceneUser.useLinksAndTunnels, sceneUser.useAccess,
			} {
				t.Run("", func(t *testing.T) {
					defer tab.in(t)()
					use(sceneUser{t, t.Context(), c.client, tab, scene})
				})
			}
		},
	})
}

// sceneUser acts in the browser, and checks each effect by the API.
type sceneUser struct {
	t     *testing.T
	ctx   context.Context
	c     *client.Client
	tab   *consoleTab
	scene *consoletest.Scene
}

// act uses the first button of an action within an element, and checks that the outcome has a text.
func (u sceneUser) act(within, action, want string, pairs ...string) {
	u.t.Helper()
	u.says(u.tab.actOn(within+" [data-action="+quoted(action)+"]", pairs...), want)
	// The command line must know the command that the console shows.
	shown := u.tab.ask(find("#dialog[open] .command code, #notice .command code") + ".textContent")
	words := strings.Fields(shown[strings.Index(shown, "edri "):])
	help, err := exec.CommandContext(u.ctx, filepath.Join(programs, "edri"), words[1], words[2], "--help").Output()
	for _, want := range append(regexp.MustCompile(`--[a-z-]+`).FindAllString(shown, -1), strings.Join(words[:3], " ")) {
		if !strings.Contains(string(help), want) {
			u.t.Errorf("%s: the command's help lacks %s (%v)", shown, want, err)
		}
	}
}

func (u sceneUser) says(got, want string) {
	u.t.Helper()
	if !strings.Contains(got, want) {
		u.t.Fatalf("the console says %q, want %q", got, want)
	}
}

func (u sceneUser) useQueues() {
	u.tab.open("queue?name=bank")
	u.act("header", "queue.set", "--at-once 7 --rate 0", "at-once", "7", "rate", "0")
	u.act("header", "queue.key", "bank is set", "key", "north", "weight", "2")
	u.act("header", "queue.pause", "bank is paused")
	q, err := u.c.Queue(u.ctx, "bank", "north")
	if err != nil || !q.Paused || q.Limits.AtOnce != 7 || q.Limits.Rate != 0 || q.Keys[0].Limits.Weight != 2 {
		u.t.Errorf("the queue is %+v: %v", q, err)
	}
	u.act("#state", "queue.resume", "bank is resumed")
	if q, err = u.c.Queue(u.ctx, "bank", ""); err != nil || q.Paused {
		u.t.Errorf("the queue is %+v: %v", q, err)
	}
}

func (u sceneUser) useSubscriptions() {
	is := func(what string, holds func(client.SubscriptionInfo) bool) {
		u.t.Helper()
		await(u.t, what, func() bool {
			s, err := u.c.Subscription(u.ctx, "invoices", client.Linearizable)
			return err == nil && holds(s)
		})
	}
	u.tab.open("subscription?name=invoices")
	u.tab.awaitText("#blocker", "holds back the key invoice/10")
	u.tab.awaitText("#figures", "1 0 in flight") // the page's node is a follower, and only the leader knows members
	u.act("#blocker", "pending.retry", "edri subscriptions retry invoices")
	is("the event and the next of its key are handled", func(s client.SubscriptionInfo) bool { return s.Pending == 1 })
	u.tab.awaitText("#blocker", "invoice/11")
	u.act("#blocker", "pending.skip", "Skipped", "reason", "a test order")
	is("the event is skipped", func(s client.SubscriptionInfo) bool { return s.Pending == 0 })

	u.tab.click(".group summary")
	u.act("tbody", "dead.redrive", "Redrove 1 dead letter")
	is("one is redriven", func(s client.SubscriptionInfo) bool { return s.Dead == 8 })
	u.act(".group:last-of-type >.actions", "dead.dismiss", "Dismissed 3 dead letters", "reason", hostileName)
	is("a group is dismissed", func(s client.SubscriptionInfo) bool { return s.Dead == 5 })
	u.act("", "dead.redrive-all", "Redrove 5 dead letters")
	is("all are handled", func(s client.SubscriptionInfo) bool { return s.Dead == 0 && s.Pending == 0 })

	u.act("", "subscription.pause", "is paused", "note", hostileName)
	is("it is paused", func(s client.SubscriptionInfo) bool { return s.Paused && s.Note == hostileName })
	u.act("", "subscription.seek", "continues after position 4", "to", "5", "retype", "invoices")
	is("it has moved", func(s client.SubscriptionInfo) bool { return s.Cursor == 4 })
	u.act("", "subscription.resume", "delivers again")
	is("it is resumed", func(s client.SubscriptionInfo) bool { return !s.Paused && s.Cursor > 4 })
}

// ends waits until the latest run of an id has a status, and checks its result.
func (u sceneUser) ends(id string, status workflows.Status, result string) client.Run {
	u.t.Helper()
	var r client.Run
	await(u.t, id+" is "+string(status), func() bool {
		r, _ = u.c.Run(u.ctx, client.RunID{ID: id}, client.Linearizable)
		return r.Status == status
	})
	if string(r.Result) != result {
		u.t.Errorf("%s has the result %s, want %s", id, r.Result, result)
	}
	return r
}

const receipt = `"receipt 4711"`

func (u sceneUser) useRun() {
	u.tab.visit("run?id=" + url.QueryEscape(hostileName))
	u.act("header", "run.retry", "Retried")
	u.ends(hostileName, workflows.Completed, receipt)
	u.tab.awaitText("header .pill", "completed")

	u.tab.visit("run?id=blocked-1")
	u.act("header", "run.complete", "--step charge", "result", `"by hand"`)
	first := u.ends("blocked-1", workflows.Completed, `"by hand"`)
	u.tab.awaitText("header .pill", "completed")
	u.act("#chosen", "run.reset", "continues as a new run", "accept:decided", "on")
	if again := u.ends("blocked-1", workflows.Completed, receipt); again.Number == first.Number {
		u.t.Error("the reset has made no new run")
	} else {
		u.tab.await(fmt.Sprintf(`location.search.endsWith("number=%d")`, again.Number))
	}

	u.tab.visit("run?id=retrying-1")
	u.act("header", "run.retry-now", "--now --seq")
	u.ends("retrying-1", workflows.Completed, receipt)

	u.tab.visit("run?id=waiting-1")
	u.act("", "run.update", "renamed", "name", "rename", "input", `"c-99"`)
	u.act("", "run.query", "c-99", "name", "customer")
	u.act("", "run.query", "answered with an error", "name", "unknown")
	u.act("header", "run.signal", "has the signal approved", "input", `"desk 1"`)
	u.ends("waiting-1", workflows.Completed, `"approved by desk 1"`)
}

func (u sceneUser) useRuns() {
	paused := func(id string, want bool) {
		u.t.Helper()
		if r, err := u.c.Run(u.ctx, client.RunID{ID: id}, client.Linearizable); err != nil || r.Paused != want {
			u.t.Fatalf("%s: paused is %v, want %v (%v)", id, r.Paused, want, err)
		}
	}
	change := func(action, want, tick string) {
		u.t.Helper()
		u.tab.open("runs?type=fulfil&filter=" + url.QueryEscape(`id in ("waiting-2", "waiting-3")`))
		u.tab.click(tick)
		u.act("", action, want)
	}
	change("runs.pause", "Paused 2 runs", "[data-all]")
	paused("waiting-2", true)
	paused("waiting-3", true)
	change("runs.resume", "Resumed waiting-2", "[value^='waiting-2/']")
	paused("waiting-2", false)
	paused("waiting-3", true)
	change("runs.cancel", "Requested the cancellation of waiting-2", "[value^='waiting-2/']")
	u.ends("waiting-2", workflows.Canceled, "")
	change("runs.terminate", "Terminated 1 run. 1 did not need it", "[data-all]")
	u.ends("waiting-3", workflows.Terminated, "")

	u.tab.visit("runs?status=failed&type=fulfil")
	u.act("", "runs.matching", "Retry: 2 matching runs", "verb", "retry")
	u.says(u.tab.confirm(), "Retried 2 runs")
	u.ends("failed-1", workflows.Completed, receipt)
	u.ends("failed-2", workflows.Completed, receipt)

	u.tab.visit("failures")
	u.act("", "runs.retry", "Retried 2 runs")
	u.ends("blocked-3", workflows.Completed, receipt)
	u.tab.await("!" + find(`main a[href*="id=blocked-"]`)) // the retried runs are listed as failing until their steps succeed
	u.act("", "runs.retry-now", "Retried 1 run")
	u.ends("retrying-2", workflows.Completed, receipt)

	u.act("", "runs.start", "Started by-hand", "type", "fulfil", "id", "by-hand", "input", "{}", "attributes", "customer=17")
	if r := u.ends("by-hand", workflows.Completed, receipt); r.Attributes["customer"] != "17" {
		u.t.Errorf("the attributes are %v", r.Attributes)
	}
	u.tab.awaitText("h1", "by-hand")
}

func (u sceneUser) useKeys() {
	stock := u.c.Bucket("stock")
	has := func(key, want string) {
		u.t.Helper()
		if e, err := stock.Get(u.ctx, key, client.KeyReadOptions{}); string(e.Value) != want {
			u.t.Errorf("%s is %q, want %q (%v)", key, e.Value, want, err)
		}
	}
	const text = "\nfirst\n\t</textarea>\n"
	u.tab.visit("keys?bucket=stock")
	u.act("", "key.put", "is at revision", "key", "note", "value", text, "content-type", "text/plain")
	has("note", text)
	u.tab.awaitText("h1", "note")
	u.act("", "key.put", "is at revision") // an edit without a change keeps every byte
	has("note", text)

	u.tab.visit("key?bucket=stock&key=desk")
	u.tab.click("[data-action='key.put']")
	u.tab.fill("#dialog", "value", "1")
	_, err := stock.Put(u.ctx, "desk", []byte("2"), client.PutOptions{})
	must(u.t, err)
	u.says(u.tab.confirm(), "does not fit the present state")
	has("desk", "2")
	u.tab.open("key?bucket=stock&key=desk")
	u.act("", "key.delete", "Deleted desk")
	has("desk", "")
	u.tab.awaitText("header .pill", "deleted")
}

func (u sceneUser) useSchedules() {
	is := func(name, what string, holds func(client.Schedule) bool) {
		u.t.Helper()
		await(u.t, what, func() bool {
			s, err := u.c.Schedule(u.ctx, name, client.Linearizable)
			return err == nil && holds(s)
		})
	}
	_, err := chromedp.Call(u.tab.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"})
	must(u.t, err)
	u.tab.open("schedule?name=report")
	u.tab.awaitText("#next tbody td", ":00:00+05:30")
	u.tab.awaitText("#next tbody td + td", ":30:00+09:00") // 3.5 hours later
	u.act("", "schedule.pause", "is paused")
	is("report", "it is paused", func(s client.Schedule) bool { return s.Paused })
	u.act("", "schedule.trigger", "Triggered report: position")
	is("report", "it has fired", func(s client.Schedule) bool { return s.Fired == 2 })
	u.act("", "schedule.resume", "continues")
	is("report", "it is resumed", func(s client.Schedule) bool { return !s.Paused })
	u.act("", "schedule.preview", "It fires 3 times", "from", "3d")
	u.tab.checkClean("backfill-preview")
	is("report", "the preview has fired nothing", func(s client.Schedule) bool { return s.Fired == 2 && len(s.Backfills) == 0 })
	u.says(u.tab.confirm(), "has begun")
	is("report", "the backfill is done", func(s client.Schedule) bool { return s.Fired == 5 })

	u.tab.visit("schedule?name=count-stock")
	u.act("", "schedule.stop", "Stopped")
	is("count-stock", "the backfill is stopped", func(s client.Schedule) bool { return len(s.Backfills) == 0 })
}

func (u sceneUser) useLinksAndTunnels() {
	is := func(state client.LinkState) {
		u.t.Helper()
		await(u.t, "the link is "+string(state), func() bool {
			l, err := u.c.Link(u.ctx, "hub")
			return err == nil && l.State == state && l.Sent.Refused == nil
		})
	}
	u.tab.visit("link?name=hub")
	u.act("", "link.skip", "has skipped")
	is(client.LinkConnected)
	u.act("", "link.pause", "is paused")
	is(client.LinkPaused)
	u.act("", "link.resume", "is resumed")
	is(client.LinkConnected)

	u.tab.visit("tunnel?id=" + u.scene.Tunnel.String())
	u.act("", "tunnel.close", "Closed", "reason", "by hand")
	if info, err := u.c.TunnelInfo(u.ctx, u.scene.Tunnel); err != nil || !strings.Contains(fmt.Sprint(info.Err), "by hand") {
		u.t.Errorf("the tunnel is %+v (%v)", info, err)
	}
}

func (u sceneUser) useAccess() {
	has := func(tokens int, roles ...string) {
		u.t.Helper()
		list, err := u.c.Access(u.ctx)
		must(u.t, err)
		list.Tokens = slices.DeleteFunc(list.Tokens, func(t client.TokenInfo) bool { return t.Name != "reports" })
		if len(list.Tokens) != tokens || !slices.Equal(list.Bindings["token/reports"], roles) {
			u.t.Errorf("got the tokens %v and the roles %v, want %d and %v", list.Tokens, list.Bindings["token/reports"], tokens, roles)
		}
	}
	u.tab.visit("access?prefix=token/reports")
	u.act("", "token.create", "edri_", "name", "reports", "expires-in", "1d")
	has(1)
	u.act("tbody", "role.bind", "has the role reader")
	has(1, "reader")
	u.act("", "role.unbind", "no longer")
	has(1)
	u.act("", "token.delete", "Deleted", "retype", "reports")
	has(0)

	everybodyReads := func() bool {
		list, err := u.c.Access(u.t.Context())
		must(u.t, err)
		return slices.Contains(list.Bindings["anonymous"], "reader")
	}
	u.tab.visit("access?prefix=none")
	u.says(u.tab.act("role.bind", "principal", " anonymous"), "Give the role reader to everybody")
	if everybodyReads() {
		u.t.Error("anonymous has the role before the question is answered")
	}
	u.says(u.tab.confirm("retype", "anonymous"), "anonymous has the role reader")
	must(u.t, u.c.UnbindRole(u.t.Context(), "anonymous", "reader"))
}
