package console_test

import (
	"context"
	"errors"
	"fmt"
	"html"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

func TestEmptyPagesNameTheCommandThatFillsThem(t *testing.T) {
	t.Parallel()
	h := open(t)
	for path, want := range map[string]string{
		"subscriptions": "edri subscriptions create", "runs": "edri workflow start", "workflows": "edri workflow start", "failures": "Nothing fails",
		"queues": "edri queues set", "keys": "edri kv put", "schedules": "edri schedule create", "types": "edri types apply", "links": "edri links create", "tunnels": "edri tunnel open",
	} {
		h.expect(h.get(path), http.StatusOK, want)
	}
	for _, path := range []string{"subscription?name=x", "run?id=x", "history?id=x", "keys?bucket=x", "key?bucket=x&key=x", "schedule?name=x", "link?name=x", "queue?name=x", "tunnel?id=7"} {
		h.expect(h.get(path), http.StatusNotFound, "Not found")
	}
	for _, path := range []string{"subscription", "run?id=x&number=-1", "key", "schedule", "tunnel?id=x", "tunnels?after=x", "type?name=x&at=y"} {
		h.expect(h.get(path), http.StatusBadRequest, "not valid")
	}
}

func TestPagesShowTheScene(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	scene := consoletest.Fill(t, h.client, servertest.Node(t, nil))
	h.await("workflows", "fulfil 5 5 1 2 13")
	for path, parts := range map[string][]string{
		"subscriptions":                   {"Positions behind", "invoices failing 1", "tax service: 503", "mail active 1", "search-index no member", "archive paused"},
		"subscription?name=invoices":      {"has failed 1 time, and holds back the key invoice/10", "6 customer c-1 has no address", `3 total: cannot read "seven"`, "of its key"},
		"runs":                            {"5 paused", "2 failed", "retrying-1 running, failing", "the bank is busy", "Runs 9 unresolved", "2 failed 9 unresolved"},
		"runs?type=fulfil&status=running": {"13 all 5 running 5 paused 1 completed 2 failed 10 running or paused", "blocked-1 paused"},
		"schedules":                       {"Every 15 minutes (UTC)"},
		"runs?filter=customer%3D7%3D":     {"not valid", "How to write a filter"},
		"failures":                        {"3 bank: card service: 503", "2 bank: the bank is busy", "2 bank: card", "was declined fulfil", "1 panic: no such country"},
		"workflows":                       {"v3 1 worker 10 open, 0 waiting for a worker; new runs begin here", "v1 no worker"},
		"failures?until=1d":               {"in groups outside the time range"},
		"failures?since=1d&order=last":    {"3 bank: card service: 503"},
		"workflows?until=1d":              {"fulfil 0 0 0 0 0"},
		"run?id=blocked-1":                {"Step charge has no attempts left", "reserve desk completed 2 attempts", "child pack", "charge failed 3 attempts", `"c-17"`},
		"run?id=retrying-1":               {"has failed 1 time, and waits for its next attempt", "It waits for next attempt charge due in"},
		"run?id=waiting-1":                {"signal approved", "Send “approved”"},
		"run?id=panicked":                 {"code cannot continue", "no such country", "consoletest/runs.go"},
		"run?id=failed-1":                 {"card 4242 was declined", "Retry the failed steps"},
		"run?id=done":                     {"receipt 4711"},
		"keys?bucket=stock&prefix=h":      {"held/o-5512 lamp"},
		"key?bucket=stock&key=lamp":       {`− "count": 11, + "count": 10,`, `− "shelf": "A4" + "shelf": "B1"`},
		"schedule?name=count-stock":       {"In Europe/Berlin", "A backfill is under way", "running run", "skipped overlap"},
		"schedule?name=report":            {":00:00+05:30", "trigger event"},
		"types":                           {"invoice.preview request billing 1 search-index"},
		"type?name=invoice.due":           {"invoices failing all", "mail active only some", "Version 2 breaking only two currencies", `+ "currency": {`, "Version 1"},
		"links":                           {"sends parcel.*", "receives price.changed", "asks route.plan", "hub stopped"},
		"link?name=hub":                   {"The other side refuses event", "/weight is missing"},
		"queues":                          {"exports paused 0 3", "50 at once, 1 at once for each key", "100 in 1s"},
		"queue?name=exports":              {"The queue is paused", "north 0 2"},
		"run?id=export-0":                 {"queued", "queue exports, key north, priority 3: the queue is paused"},
		"tunnels":                         {"chat.session waiting kept"},
		"access":                          {"token/billing billing", "append, read streams invoice/*", "100 requests a second", "a lost laptop"},
	} {
		t.Run(path, func(t *testing.T) {
			h := *h
			h.t = t
			for _, part := range parts {
				h.expect(h.await(path, part), http.StatusOK)
			}
		})
	}
	h.expectRows(h.get("runs?type=fulfil&status=unpaused"), `(blocked|waiting)-1`, "waiting-1")
	h.expect(h.get("subscriptions?show=troubled"), http.StatusOK, "Subscriptions 3 failing or paused", "3 subscriptions")
	if text := h.get("subscriptions?show=troubled").Text(); strings.Contains(text, "mail active") || !strings.Contains(text, "invoices") {
		t.Errorf("the subscriptions with trouble are %s", text)
	}
	markup := regexp.MustCompile(`<img|<script>|href="javascript|[\x00-\x08\x1b\x{202e}]`)
	for _, path := range slices.Concat(scene.Paths, scene.HostilePaths) {
		page := h.get(path)
		if found := markup.FindString(page.Body); page.Status != http.StatusOK || found != "" {
			t.Errorf("%s has the status %d, and %q from data", path, page.Status, found)
		}
		if slices.Contains(scene.HostilePaths, path) && !strings.Contains(page.Text(), "<script>alert(2)") {
			t.Errorf("%s does not show the hostile text", path)
		}
	}
	checkRunMenus(h)
	sortLists(h)
	findPartsOfNames(h)
	followQueueAndWorkers(h)
	refuseBadInput(h)
	findChild(h)
	showLongRun(h, scene)
	showToNarrowRole(h)
}

// showToNarrowRole checks a role for one workflow and one subscription. It may not read the history of runs.
func showToNarrowRole(h *harness) {
	h.must(h.client.SetRole(h.t.Context(), client.Role{Name: "team", Grants: []client.Grant{
		{May: []string{"read", "control"}, Names: map[string][]string{"workflows": {"fulfil"}, "subscriptions": {"invoices"}}},
	}}))
	team := h.as("team")
	for _, path := range []string{"subscriptions", "runs", "failures", "workflows", "workers", "find?q=c"} {
		if page := team.get(path); page.Status != http.StatusOK || regexp.MustCompile(`search-index|catalogue|count-stock|runs\.start`).MatchString(page.Body) {
			h.t.Errorf("%s has the status %d: %s", path, page.Status, page.Text())
		}
	}
	team.expect(team.get("runs?since=1d"), http.StatusOK, "13 all")
	team.expect(team.get("run?id=blocked-1"), http.StatusOK, "Step charge has no attempt")
	team.expect(team.get("history?id=blocked-1"), http.StatusOK, "started")
	team.expect(team.do("runs.retry", "run", fmt.Sprint("blocked-1/", team.run("blocked-1").Number)), http.StatusOK)
	team.expect(team.do("subscription.pause", "name", "mail"), http.StatusForbidden)
}

// refuseBadInput checks that a mistake never widens an action.
func refuseBadInput(h *harness) {
	run := fmt.Sprint("waiting-1/", h.run("waiting-1").Number)
	for _, bad := range [][]string{
		{"dead.redrive", "name", "invoices"},
		{"dead.redrive", "name", "invoices", "position", "x"},
		{"dead.dismiss", "name", "invoices", "all", "1", "reason", "without the name"},
		{"subscription.seek", "name", "invoices", "to", "soon", "retype", "invoices"},
		{"runs.terminate"},
		{"runs.terminate", "filter", " "},
		{"runs.terminate", "filter", `type = "fulfil"`},
		{"runs.terminate", "run", "waiting-1"},
		{"run.signal", "run", run, "name", "approved", "input", "not JSON"},
		{"run.complete", "run", run, "step", "charge"},
		{"run.reset", "run", run},
		{"runs.start", "type", "fulfil", "attributes", "customer"},
		{"key.put", "bucket", "stock", "key", "lamp", "value", "without a revision"},
		{"key.put", "bucket", "stock", "key", "new", "revision", "0", "value", "{", "content-type", "application/json"},
		{"key.delete", "bucket", "stock", "key", "lamp"},
		{"schedule.backfill", "name", "report", "from", "1d", "to", "2d"},
		{"token.create", "name", "x", "expires-in", "-1d"},
	} {
		if r := h.do(bad[0], bad[1:]...); r.Status != http.StatusBadRequest {
			h.t.Errorf("%q: status %d: %s", bad, r.Status, r.Text())
		}
	}
	h.expect(h.get("subscription?name=invoices"), http.StatusOK, "Dead letters 9")
	h.expect(h.get("runs?type=fulfil"), http.StatusOK, "13 all 5 running 5 paused")
}

// findChild follows the link to a child whose id a later run has taken.
func findChild(h *harness) {
	link := regexp.MustCompile(`href="/console/(run\?id=([^&]*)&amp;parent=[^"]*)"`).FindStringSubmatch(h.get("run?id=done&item=1").Body)
	child := h.run(link[2])
	h.expect(h.do("runs.start", "type", "count", "id", child.ID), http.StatusOK)
	if to := h.get(html.UnescapeString(link[1])).Header.Get("Location"); !strings.HasSuffix(to, fmt.Sprint("number=", child.Number)) {
		h.t.Errorf("the link to the child %v leads to %q", child.RunID, to)
	}
}

func (h *harness) run(id string) client.Run {
	h.t.Helper()
	r, err := h.client.Run(h.t.Context(), client.RunID{ID: id}, client.Linearizable)
	h.must(err)
	return r
}

// showLongRun checks that a page has only a part of a long timeline, and that the reader can reach all of it.
func showLongRun(h *harness, scene *consoletest.Scene) {
	steps := 450
	if os.Getenv("EDRI_SOAK") != "" {
		steps = 5000
	}
	path := scene.Import(steps)
	h.expect(h.get(path), http.StatusOK, "1 to 200 of", "the row is empty") // it opens at the failure
	seen := 0
	for item := 1; item <= steps; item += 200 {
		page := h.get(fmt.Sprint(path, "&item=", item))
		if seen += strings.Count(page.Body, `<tr id="item-`); len(page.Body) > 120_000 {
			h.t.Errorf("a page of the timeline has %d bytes", len(page.Body))
		}
	}
	events := h.countRows("history?id=catalogue", `<tr id="revision-`)
	if r := h.run("catalogue"); seen != steps || uint64(events) < r.Events || uint64(events) > r.Events+1 {
		h.t.Errorf("the pages have %d of %d steps, and %d of %d events", seen, steps, events, r.Events)
	}
}

var nextPattern = regexp.MustCompile(`rel="next" href="/console/([^"]*)"`)

// countRows counts a piece of markup on all pages of a list.
func (h *harness) countRows(path, row string) (n int) {
	h.t.Helper()
	for {
		page := h.get(path)
		h.expect(page, http.StatusOK)
		rows := strings.Count(page.Body, row)
		if n += rows; rows > 100 {
			h.t.Errorf("%s has %d rows", path, rows)
		}
		next := nextPattern.FindStringSubmatch(page.Body)
		if next == nil {
			return n
		}
		path = html.UnescapeString(next[1])
	}
}

func TestLongListsHavePagesAndActionsReachAll(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const n = 120
	h, ctx := open(t), t.Context()
	c := h.client
	h.must(c.Define(ctx, workflows.Definition{Name: "w", Version: 1}))
	var group sync.WaitGroup
	for i := range n {
		group.Go(func() {
			name := fmt.Sprint("n", i)
			_, err1 := c.CreateSubscription(ctx, event.Subscription{Name: name, Stream: "s"}, managers.Start{First: true})
			_, err2 := c.CreateSchedule(ctx, name, client.ScheduleSpec{Every: 1000 * time.Hour, Action: client.ScheduleAction{Event: event.Event{Type: "t"}}})
			_, err3 := c.CreateBucket(ctx, name, client.BucketConfig{})
			_, err4 := c.Commit(ctx, client.PutKeyOp("default", name, nil, client.PutOptions{}), client.StartRunOp(workflows.Start{Type: "w", ID: name}),
				client.AppendOp("s", event.ExpectAny, event.Event{ID: name, Source: "/test", Type: "t"}))
			if err := errors.Join(err1, err2, err3, err4, c.BindRole(ctx, "token/"+name, "reader")); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	member, leave := context.WithCancel(ctx)
	group.Go(func() {
		_ = c.Consume(member, "n1", managers.Consumer{Concurrency: n, Handle: func(context.Context, managers.Delivery) managers.Settlement { // ends by leave
			return managers.Settlement{Verb: managers.Park, Reason: "no"}
		}})
	})
	h.await("subscription?name=n1", "Dead letters 120")
	leave()
	group.Wait()
	for _, path := range []string{"subscriptions", "subscription?name=n1", "schedules", "keys?prefix=n", "keys?bucket=default", "runs", "access?prefix=token/n"} {
		if got := h.countRows(path, `<tr id="`); got != n {
			t.Errorf("%s has %d rows, want %d", path, got, n)
		}
	}
	h.expect(h.do("dead.dismiss", "name", "n1", "all", "1", "reason", "old", "retype", "n1"), http.StatusOK, "Dismissed 120 dead letters")
	h.expect(h.get("do/runs.terminate?filter=id+!%3D+%22n7%22"), http.StatusOK, "119 matching runs")
	h.expect(h.do("runs.terminate", "filter", `id != "n7"`, "retype", "terminate"), http.StatusOK, "Terminated 119 runs")
	if h.run("n7").Status != workflows.Running || h.run("n119").Status != workflows.Terminated {
		t.Error("the wrong runs have ended")
	}
}

// Other consoles have failed on such ids, have shown the latest run of an id for all its runs, and have rounded numbers.
func TestEachRunHasItsOwnPage(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.must(h.client.Define(t.Context(), workflows.Definition{Name: "w", Version: 1}))
	for _, id := range []string{"a/1", "a", "b:@ %2F+&#?=;'", "..", "/x/"} {
		var pages []string
		for _, input := range []string{"9007199254740993", "9223372036854775807"} {
			started := h.do("runs.start", "type", "w", "id", id, "input", input)
			h.expect(started, http.StatusOK)
			path := strings.TrimPrefix(started.Header.Get("Edri-Go"), show.Base)
			h.expect(h.get(path), http.StatusOK, "w / "+id, "No worker has version 1", input)
			h.expect(h.do("runs.terminate", "run", fmt.Sprint(id, "/", h.run(id).Number)), http.StatusOK)
			pages = append(pages, path)
		}
		h.expect(h.get(pages[0]), http.StatusOK, "terminated", "9007199254740993")
		if earlier := h.get(strings.Replace(pages[0], "run?", "history?", 1)); strings.Contains(earlier.Body, "run.reset") {
			t.Errorf("%s: only the latest run of an id can be reset", id)
		}
	}
}

func TestAnEditKeepsTheExpiryAndNeverShowsHalfAValue(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h, ctx := open(t), t.Context()
	_, err := h.client.CreateBucket(ctx, "b", client.BucketConfig{History: 1000, TTL: time.Hour})
	h.must(err)
	b := h.client.Bucket("b")
	edit := func(key, value string, ttl time.Duration) reply {
		revision, err := b.Put(ctx, key, []byte(value), client.PutOptions{TTL: ttl})
		h.must(err)
		return h.get(fmt.Sprintf("do/key.put?bucket=b&key=%s&revision=%d", key, revision))
	}
	for key, ttl := range map[string]time.Duration{"forever": client.NoTTL, "long": 100 * time.Hour} {
		h.expect(h.confirm(edit(key, "1", ttl)), http.StatusOK)
		if e, err := b.Get(ctx, key, client.KeyReadOptions{}); err != nil || e.Expires.IsZero() != (ttl == client.NoTTL) || ttl > 0 && time.Until(e.Expires) < 99*time.Hour {
			t.Errorf("%s expires at %v (%v)", key, e.Expires, err)
		}
	}
	for _, value := range []string{"a\r\nb", "\xff", strings.Repeat("x", 1<<20), strings.Repeat("y", 1<<20)} {
		h.expect(edit("odd", value, 0), http.StatusOK, "The value is not shown here")
	}
	if page := h.get("key?bucket=b&key=odd"); strings.Count(page.Body, `<li id="revision-`) != 4 || len(page.Body) > 200_000 {
		t.Errorf("the page of a large value has %d bytes: %.2000s", len(page.Body), page.Text())
	}
}
