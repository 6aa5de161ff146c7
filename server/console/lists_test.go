package console_test

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

// follow opens the link with a text.
func (h *harness) follow(r reply, text string) reply {
	h.t.Helper()
	return h.get(h.attribute(r, `href="/console/([^"]*)"[^>]*>`+regexp.QuoteMeta(text)+`<`))
}

// expectRows fails unless the matches of a pattern in a page's text are these, in this order.
func (h *harness) expectRows(r reply, pattern, want string) {
	h.t.Helper()
	if got := strings.Join(regexp.MustCompile(pattern).FindAllString(r.Text(), -1), " "); got != want {
		h.t.Errorf("got the rows %q, want %q:\n%.2000s", got, want, r.Text())
	}
}

func TestRunsHaveARangeAnOrderAndCountsThatFollow(t *testing.T) {
	t.Parallel()
	h := open(t)
	h.must(h.client.Define(t.Context(), workflows.Definition{Name: "w", Version: 1}))
	for i := range 4 {
		_, _, err := h.client.StartRun(t.Context(), workflows.Start{Type: "w", ID: fmt.Sprint("o-", i)})
		h.must(err)
	}
	h.must(h.client.TerminateRun(t.Context(), client.RunID{ID: "o-2"}, ""))
	started := func(id string) string { return h.run(id).Started.UTC().Format(time.RFC3339Nano) }
	for _, c := range []struct{ query, rows, counts string }{
		{"since=1d", "o-3 o-2 o-1 o-0", "4 all 3 running"},
		{"until=1d", "", "0 all 0 running"},
		{"order=oldest&since=" + started("o-1") + "&until=" + started("o-2"), "o-1 o-2", "2 all 1 running"},
		{"status=running&filter=" + url.QueryEscape(`id = "o-2" or id = "o-0"`), "o-0", "2 all 1 running"},
		{"since=soon", "", "is neither a time"},
	} {
		page := h.get("runs?" + c.query)
		h.expect(page, http.StatusOK, c.counts)
		h.expectRows(page, `o-\d`, c.rows)
	}
}

func TestEventsHideThoseOfEdriUntilAsked(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("s", "order.placed", "{}")
	_, err := h.client.Bucket("default").Put(t.Context(), "k", nil, client.PutOptions{})
	h.must(err)
	h.append("s", "order.paid", "{}")
	const rows = `order\.p\w+|kv\.put`
	page := h.get("events")
	h.expect(page, http.StatusOK, "2 events")
	h.expectRows(page, rows, "order.paid order.placed")
	h.expectRows(h.follow(page, "Download"), rows, "order.placed order.paid")
	h.expectRows(h.get("events?order=oldest&since=1d"), rows, "order.placed order.paid")
	h.expectRows(h.follow(page, "With edri's own"), rows, "order.paid kv.put order.placed")
	h.expectRows(h.get("events?stream=kv/default"), rows, "kv.put")
	h.expectRows(h.get(""), `order\.paid|kv\.put`, "order.paid")
	h.attribute(page, `data-copy="(edri events query --hide-own)"`)
}

func TestKeysHaveARangeAnOrderAndACountThatFollows(t *testing.T) {
	t.Parallel()
	h := open(t)
	bucket := h.client.Bucket("default")
	for _, key := range []string{"k-b", "k-c", "k-a", "other"} {
		_, err := bucket.Put(t.Context(), key, nil, client.PutOptions{})
		h.must(err)
	}
	second, err := bucket.Get(t.Context(), "k-c", client.KeyReadOptions{})
	h.must(err)
	changed := second.Stamp.UTC().Format(time.RFC3339Nano)
	const path, rows = "keys?bucket=default&prefix=k&", `k-\w`
	for _, c := range []struct{ query, rows, text string }{
		{"", "k-a k-b k-c", "3 keys"},
		{"skip=50", "k-a k-b k-c", "3 keys"},
		{"since=" + changed, "k-a k-c", "2 keys"},
		{"order=-key&until=" + changed, "k-c k-b", "2 keys"},
		{"until=1d", "", "Nothing in this time range"},
		{"since=soon", "", "is neither a time"},
	} {
		page := h.get(path + c.query)
		h.expect(page, http.StatusOK, c.text)
		h.expectRows(page, rows, c.rows)
	}
	newest := h.follow(h.get(path), "Changed")
	h.expectRows(newest, rows, "k-a k-c k-b")
	h.expectRows(h.follow(newest, "Changed"), rows, "k-b k-c k-a")
}

func TestALongListSaysHowFarItsCountAndOrderGo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	var writers sync.WaitGroup
	for i := range 1002 {
		writers.Go(func() {
			if _, err := h.client.Append(t.Context(), fmt.Sprintf("s/%04d", i), event.ExpectAny, event.Event{Source: "/test", Type: "t"}); err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	h.expect(h.get("events"), http.StatusOK, "At least 1,000 events")
	h.expectRows(h.follow(h.get("events?stream=s/00*"), "Next page"), `(At least )?\d+ events`, "100 events")
	h.expectRows(h.follow(h.get("streams?prefix=s/00&order=-name"), "Next page"), `(At least )?\d+ streams|s/00(50|49|00)`, "100 streams s/0049 s/0000")
	last := h.get("streams?prefix=s/&order=-name&skip=950")
	h.expect(last, http.StatusOK, "At least 1,000 streams", "only 1,000 streams of it are searched and sorted")
	h.expectRows(h.follow(last, "Next page"), `s/\d+`, "s/1001 s/1000")
}

// sortLists needs the scene.
func sortLists(h *harness) {
	for _, c := range []struct{ path, column, count, rows string }{
		{"subscriptions?show=troubled", "Dead", "3 subscriptions", "invoices archive"},
		{"schedules?prefix=re", "Next", "2 schedules", "report.due reminder.due"},
		{"queues", "Waiting", "3 queues", "exports bank"},
		{"links", "Name", "2 links", "hub depot"},
		{"types?prefix=invoice.p", "Type", "2 types", "invoice.preview invoice.paid"},
		{"tunnels?ended=1&since=1d", "Opened", "2 tunnels", "waiting ended"},
	} {
		page := h.follow(h.get(c.path), c.column)
		h.expect(page, http.StatusOK, c.count)
		_, page.Body, _ = strings.Cut(page.Body, "<tbody>")
		h.expectRows(page, strings.ReplaceAll(c.rows, " ", "|"), c.rows)
	}
	// "Redrive all" would reach beyond the range.
	h.expectRows(h.get("subscription?name=invoices&since=1d"), `Redrive (all|these \d)`, "Redrive these 6 Redrive these 3")
	h.expectRows(h.get("subscription?name=invoices&until=1d"), `Redrive|\d of 9`, "0 of 9")
	for _, path := range []string{"tunnels", "workers"} {
		h.expect(h.get(path+"?until=1d"), http.StatusOK, "0 "+path)
	}
}

// findPartsOfNames needs the scene.
func findPartsOfNames(h *harness) {
	for text, want := range map[string]string{
		"locked-2": "run blocked-2 fulfil, paused", "VOICES": "subscription invoices", "xports": "queue exports", "ulfi": "workflow fulfil",
		"t-stock": "schedule count-stock", "o-5512": "key stock/held/o-5512", "ice/10": "stream invoice/10", "ice.due": "type invoice.due",
		"hu": "link hub", "10": "stream invoice/10",
	} {
		h.await("find?q="+text, want)
	}
	h.await("find?q=-", "More may match among the runs")
	done, err := h.client.Append(h.t.Context(), "s", event.ExpectAny, event.Event{ID: "evt_1Pq", Source: "/test", Type: "t"})
	h.must(err)
	number := h.run("done").Number
	for text, want := range map[string]string{
		"evt_1Pq": fmt.Sprint("event?position=", done.Position), fmt.Sprint("done/", number): fmt.Sprint("run?id=done&number=", number),
	} {
		consoletest.Await(h.t, text+" leads to "+want, func() bool { return h.get("find?q="+text).Header.Get("Location") == "/console/"+want })
	}
	h.expect(h.get(fmt.Sprint("find?q=other/", number)), http.StatusOK, "Nothing has this name")
}

// followQueueAndWorkers needs the scene.
func followQueueAndWorkers(h *harness) {
	waiting := h.follow(h.get("queue?name=exports"), "Show waiting runs")
	h.expect(waiting, http.StatusOK, "3 all")
	h.expectRows(waiting, `export-\d`, "export-0 export-1 export-2")
	h.expect(h.get("runs?filter="+url.QueryEscape(`waits_in = "bank"`)), http.StatusOK, "No run matches")
	h.await("workers", "shop-2")
	h.await("workers?type=pack", "fulfil v3")
	h.expect(h.get("workers?type=count"), http.StatusOK, "No worker is connected")
}

func TestStreamsWorkflowsAndPrincipalsHaveARangeAndAnOrder(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	var stamps []string
	for _, name := range []string{"n-b", "n-c", "n-a"} {
		e, err := h.client.Get(t.Context(), h.append(name, "t", "1"), client.ReadOptions{})
		h.must(err)
		stamps = append(stamps, e.Stamp.UTC().Format(time.RFC3339Nano))
		_, err = h.client.CreateToken(t.Context(), name, time.Time{})
		h.must(err)
		h.must(h.client.Define(t.Context(), workflows.Definition{Name: name, Version: 1}))
	}
	_, _, err := h.client.StartRun(t.Context(), workflows.Start{Type: "n-c", ID: "1"})
	h.must(err)
	h.await("workflows", "n-c 1")
	for path, want := range map[string]string{
		"streams?since=" + stamps[1]: "n-a n-c", "streams?until=" + stamps[1]: "n-b n-c", "streams?until=1d": "", "streams?since=soon": "",
		"access?order=token": "n-b n-c n-a", "access?until=1d": "", "workflows?order=-running": "n-c n-a n-b",
	} {
		page := h.get(path)
		h.expect(page, http.StatusOK)
		page.Body, _, _ = strings.Cut(page.Body, "Categories")
		h.expectRows(page, `\bn-[abc]\b`, want)
	}
}
