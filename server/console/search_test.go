package console_test

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/console"
)

const countPattern = `(At least )?[\d,]+ events? By|Not all events are searched`

func searchPath(pairs ...string) string { return "events?" + formOf(pairs...).Encode() }

// importOrders appends the orders 0 to n-1. Their own times are an hour apart, from 1 March 2020 on.
func (h *harness) importOrders(n int) {
	h.t.Helper()
	var ops []client.Op
	for i := range n {
		country := []string{"de", "de", "fr"}[i%3]
		ops = append(ops, client.AppendOp("order/"+country, event.ExpectAny, event.Event{
			Source: "/shop", Type: "order.placed", Time: time.Date(2020, 3, 1, i, 0, 0, 0, time.UTC),
			DataContentType: "application/json", Data: fmt.Appendf(nil, `{"n":%d,"country":%q}`, i, country),
		}))
		if len(ops) == 1000 || i == n-1 {
			_, err := h.client.Commit(h.t.Context(), ops...)
			h.must(err)
			ops = nil
		}
	}
}

// withShortRounds returns another console of the same user, whose searches need many rounds.
func (h *harness) withShortRounds() *harness {
	pages := console.New(console.Config{Client: h.client})
	pages.ShortenRounds()
	return &harness{t: h.t, node: h.node, client: h.client, handler: pages, header: h.header}
}

func TestWhereSelectsRowsCountsAndDownloads(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.importOrders(180)
	path := searchPath("where", `data.country = "fr" and data.n > 23`)
	page := h.get(path)
	h.expectRows(page, countPattern, "52 events By")
	h.expectRows(h.follow(page, "Next page"), `"n":\d+|\d+ events`, `52 events "n":29 "n":26`)
	h.expectRows(h.follow(h.get(path+"&order=oldest"), "Next page"), `"n":\d+`, `"n":176 "n":179`)
	if got := strings.Count(h.follow(page, "Download").Body, "\n"); got != 52 {
		t.Errorf("the download has %d lines, want 52", got)
	}
	if got := h.attribute(page, `data-copy="(edri [^"]*)"`); got != `edri events query --where 'data.country = "fr" and data.n > 23' --hide-own` {
		t.Errorf("got the command %s", got)
	}
	examples := regexp.MustCompile(`<dt><code>(.*?)</code>`).FindAllStringSubmatch(page.Body, -1)
	for _, example := range examples[:5] {
		if r := h.get(searchPath("where", html.UnescapeString(example[1]))); strings.Contains(r.Body, `class="problem`) {
			t.Errorf("the example %s fails: %s", example[1], r.Text())
		}
	}
	_, err := h.client.CreateSubscription(t.Context(), event.Subscription{Name: "large", Where: "data.n > 100"}, managers.Start{Now: true})
	h.must(err)
	h.expect(h.get("subscription?name=large"), http.StatusOK, "Where data.n > 100")
	h.expect(h.get("subscriptions"), http.StatusOK, "where data.n > 100")
}

func TestAMistakeInASearchHasItsPlaceAndAHint(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	for _, c := range []struct{ field, text, want string }{
		{"where", `subject = "ää" and total > 1`, `and <mark>total</mark> &gt; 1`},
		{"where", `total > 1`, `data.total`},
		{"where", `data.a =`, `data.a =<mark> </mark>`},
		{"group", `country`, `such as data.country`},
		{"group", `data.a[`, `<mark>`},
	} {
		page := h.get(searchPath(c.field, c.text))
		invalid := h.attribute(page, `name="(\w+)"[^>]* aria-invalid`)
		if invalid != c.field || !strings.Contains(h.attribute(page, `(?s)id="mistake"(.*)`), html.UnescapeString(c.want)) {
			t.Errorf("%s: got a mistake in %s, want %s:\n%s", c.text, invalid, c.want, page.Body)
		}
		h.expectRows(page, "No event", "")
	}
}

func TestTheChartCountsByOwnTimeAndByGroup(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.importOrders(20 * 24)
	page := h.get(searchPath("by", "time", "group", "data.country"))
	h.expect(page, http.StatusOK, "Events per day", "2020-03-01 24 16 8 0", "2020-03-20 24 16 8 0", `"de" 320 "fr" 160`)
	day := h.follow(page, "2020-03-02")
	h.expect(day, http.StatusOK, "24 events", `"de" 16 "fr" 8`)
	h.expectRows(h.follow(day, "&#34;fr&#34;"), countPattern, "8 events By")
	h.expect(h.get("events?group=type"), http.StatusOK, "order.placed 480")

	page = h.get("events?group=stream")
	h.expect(page, http.StatusOK, "Events per second", "order/de 320 order/fr 160")
	h.expectRows(h.get(h.attribute(page, `href="/console/([^"]*)" tabindex="-1"`)), countPattern, "480 events By")

	h.must(h.client.SetRole(t.Context(), client.Role{Name: "french", Grants: []client.Grant{{May: []string{"read"}, Names: map[string][]string{"streams": {"order/fr"}}}}}))
	h.expectRows(h.as("french").get("events?group=stream"), `\d+ events|order/de`, "160 events")
}

func TestTheRoundsOfASearchAddUp(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.importOrders(4500)
	late := 0
	for _, order := range []string{"", "oldest"} {
		h := h.withShortRounds()
		path := searchPath("where", "data.n >= 0", "group", "data.country", "order", order)
		page := h.get(path)
		h.expect(page, http.StatusOK, "At least 2,000 events", "Not all events are searched", "are done: 44%", "Found so far")
		h.expect(h.get(path), http.StatusOK, "At least 2,000 events") // an update of the page is no round
		h.expect(h.withShortRounds().follow(page, "Search further"), http.StatusOK, "At least 3,000 events")
		for strings.Contains(page.Body, "Search further") {
			h.expect(page, http.StatusOK, "At least")
			h.append("order/it", "order.late", `{"n":0,"country":"it"}`)
			h.append("order/it", "order.missed", `{"n":-1,"country":"it"}`)
			late++
			page = h.follow(page, "Search further")
		}
		h.expectRows(page, countPattern+"|order.missed|[sS]o far", fmt.Sprintf("4,%d events By", 500+late))
		h.expect(page, http.StatusOK, fmt.Sprintf(`"de" 3,000 "fr" 1,500 "it" %d `, late))
		if got := strings.Contains(page.Body, "order.late"); got != (order == "") {
			t.Errorf("order %q: new events are on the first page: %t", order, got)
		}
	}
}

func TestAKeptSearchForgetsDeletedEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t).withShortRounds()
	h.importOrders(2500)
	for _, path := range []string{searchPath("where", "exists data.country"), "events?group=data.country"} {
		done, err := h.client.Append(t.Context(), "person", event.ExpectAny, event.Event{Source: "/shop", Type: "moved", Data: []byte(`{"country":"Atlantis"}`)})
		h.must(err)
		h.expect(h.get(path), http.StatusOK, "Atlantis", "At least")
		h.must(h.client.PurgeStream(t.Context(), "person", done.Revision+1)) // an anonymous purge leaves no audit event
		h.expectRows(h.get(path), "Atlantis|At least", "At least")
	}
	h.expect(h.get("events?type=order.placed"), http.StatusOK, "At least 2,000 events")
	_, err := h.client.PurgeStreams(t.Context(), "order/de")
	h.must(err)
	_, err = h.client.Erase(t.Context())
	h.must(err)
	h.expectRows(h.get("events?type=order.placed"), countPattern, "833 events By")

	h.must(h.client.PurgeStream(t.Context(), "order/fr", 34))
	h.expect(h.get("events?stream=order/fr"), http.StatusOK, "800 events", "Events are missing")
}

func TestAWhereThatMisreadsShowsNoResult(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	_, err := h.client.CreateSubscription(t.Context(), event.Subscription{Name: "s", Where: "data.n > 1"}, managers.Start{Now: true}) // waits for the level
	h.must(err)
	h.importOrders(3)
	path := searchPath("where", `data.country = "de" or data.typo = 1`)
	h.expect(h.get(path), http.StatusOK, "no event has data.typo (3 events searched)")
	h.importOrders(3)
	h.expect(h.get(path), http.StatusOK, "(6 events searched)")
	for where, want := range map[string]string{`data.Country = "de"`: "write data.country", `data.n != "1"`: `write not (data.n in (1, "1"))`} {
		page := h.get(searchPath("where", where))
		h.expect(page, http.StatusOK, want)
		h.expectRows(page, countPattern, "")
		h.expectRows(h.get(searchPath("where", "unchecked("+where+")")), "Where:", "")
	}
	h.expectRows(h.get(searchPath("where", `data.n > 1`)), "Where:", "")
}
