package browser

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func init() {
	consolePages = append(consolePages,
		consolePage{Name: "events", Empty: []string{"events", "event?position=7"}, Fill: fillEvents, Act: useEvents},
		consolePage{Name: "streams", Empty: []string{"streams"}, Act: useStreams,
			Fill: func(*testing.T, *consoleCluster) []string { return []string{"streams"} }},
		consolePage{Name: "overview", Empty: []string{"", "find?q=nothing"}, Act: useOverview,
			Fill: func(*testing.T, *consoleCluster) []string { return []string{"", "find?q=order"} }},
	)
}

func fillEvents(t *testing.T, c *consoleCluster) []string {
	var orders []client.Op
	for i := range 60 {
		orders = append(orders, client.AppendOp(fmt.Sprint("order/", 5000+i/2), event.ExpectAny, event.Event{
			ID: fmt.Sprint("order-", i), Source: "/shop", Type: []string{"order.placed", "order.shipped"}[i%2], DataContentType: "application/json",
			Data: fmt.Appendf(nil, `{"customer":{"id":"c-%d","page":"https://shop.example/c/%[1]d"},"items":["lamp","desk"],"total":%d,"gift":false}`, i, 4200+i),
		}))
	}
	_, err := c.client.Commit(t.Context(), orders...)
	must(t, err)
	large := c.append(t, "files", "file.stored", `{"rows":[`+strings.Repeat(`"`+strings.Repeat("x", event.MaxDataBytes/16-4)+`",`, 16)+`1]}`)
	bad, err := c.client.Append(t.Context(), hostileName, event.ExpectAny, event.Event{
		ID: hostileName, Source: "javascript:alert(4)", Type: hostileName, Subject: hostileName, DataSchema: "javascript:alert(5)", DataContentType: "application/json",
		Extensions: map[string]event.Value{event.AttrCorrelation: event.String(hostileName), "note": event.String(hostileName)},
		Data:       []byte(`{` + quoted(hostile) + `:` + quoted(hostile) + `,"link":"javascript:alert(6)","web":"https://shop.example/\"onclick=\"alert(7)"}`),
	})
	must(t, err)
	return []string{"events?group=type", "event?position=" + bad.Position.String(), "event?position=" + large.String()}
}

func useEvents(t *testing.T, c *consoleCluster, tab *consoleTab) {
	searchEvents(t, tab)
	searchByData(t, c, tab)
	appendByKeyboard(t, c, tab)
	watchList(t, c, tab)
	keepFolds(t, c, tab)
}

// keepFolds closes a fold of an event's data. Updates of the page leave it closed.
func keepFolds(t *testing.T, c *consoleCluster, tab *consoleTab) {
	tab.visit("event?position=" + c.append(t, "folded", "folded", `{"a":{"b":1}}`).String())
	tab.click("#data details details summary")
	tab.ask(find("h1") + `.textContent = "stale"`)
	tab.awaitText("h1", "folded")
	if tab.ask(find("#data details details")+".open") != "false" {
		t.Error("an update has opened the fold again")
	}
}

// searchEvents filters, turns the page, goes back and downloads.
func searchEvents(t *testing.T, tab *consoleTab) {
	tab.open("events")
	tab.fill(".filters", "type", "order.*", "source", "/shop", "stream", "order/50*")
	tab.click(".filters button")
	tab.await(`new URLSearchParams(location.search).get("type") === "order.*" && !` + find("[data-loading]"))
	const rows = `document.querySelectorAll(".events tbody tr").length`
	tab.await(rows + " === 50")
	tab.click("a[rel=next]")
	tab.await(rows + " === 10")
	tab.ask("history.back()")
	tab.await(rows + " === 50")
	if got := strings.Count(tab.download(), "\n"); got != 60 {
		t.Errorf("the download has %d lines, want 60", got)
	}
	tab.visit("events?since=" + url.QueryEscape(hostileName))
	tab.awaitText(".problem", "not valid")
	tab.checkClean("bad-search")
}

// searchByData corrects a filter, sees a new hit arrive, and narrows the search to a group.
func searchByData(t *testing.T, c *consoleCluster, tab *consoleTab) {
	tab.visit("events?stream=order/50*&group=data.gift&where=total+>+4249")
	tab.awaitText("#mistake mark", "total")
	tab.fill(".filters", "where", "data.total > 4249")
	tab.click(".filters button")
	tab.awaitText("#hits h2", "10 events")
	c.append(t, "order/5099", "gift.wrapped", `{"total":1,"gift":true}`)
	c.append(t, "order/5099", "gift.wrapped", `{"total":5000,"gift":true}`)
	tab.awaitText("#hits h2", "11 events")
	tab.click("#groups tr + tr a")
	tab.await(find("#hits h2") + `?.innerText === "1 event"`)
}

// download clicks the page's link for a download, and returns the file.
func (tab *consoleTab) download() string {
	tab.t.Helper()
	dir := tab.t.TempDir()
	_, err := chromedp.CallBrowser(tab.ctx, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: browser.SetDownloadBehaviorBehaviorAllow, DownloadPath: dir})
	tab.must(err)
	tab.click("a[download]")
	var text []byte
	await(tab.t, "the download ends", func() bool {
		text, err = os.ReadFile(filepath.Join(dir, "events.ndjson"))
		return err == nil && len(text) > 0
	})
	return string(text)
}

func (tab *consoleTab) keys(keys string) {
	tab.t.Helper()
	tab.do(chromedp.KeyEvent(keys))
}

// appendByKeyboard reaches the button by Tab, corrects a mistake in the dialog, and presses Enter twice.
func appendByKeyboard(t *testing.T, c *consoleCluster, tab *consoleTab) {
	tab.open("events?stream=typed")
	await(t, "Tab reaches the button", func() bool {
		tab.keys("\t")
		return tab.ask("document.activeElement.dataset.action") == "events.append"
	})
	tab.keys("\r")
	tab.await(`document.activeElement.name === "type"`)
	tab.keys("a/b\t\t{\t\r")
	tab.awaitText("#dialog .problem", "not JSON")
	tab.awaitText("#dialog .command", "--type a/b --stream typed")
	tab.checkClean("append-dialog")
	tab.fill("#dialog", "data", `{"n": 1}`)
	tab.ask(`(f => { f.requestSubmit(); f.requestSubmit() })(` + find("#dialog form") + `)`)
	tab.awaitText("#notice", `--data '{"n": 1}'`)
	tab.awaitText(".events tbody", "a/b")
	tab.await(`document.activeElement.dataset.action === "events.append"`)
	tab.checkClean("appended")
	if got := c.read(t, client.Query{Stream: "typed"}); len(got) != 1 || string(got[0].Data) != `{"n": 1}` {
		t.Errorf("the stream has %+v, want one event", got)
	}
}

// watchList sees new rows arrive, except while the reader scrolls, selects or has hidden the tab.
func watchList(t *testing.T, c *consoleCluster, tab *consoleTab) {
	tab.open("events?stream=order/*")
	first := find(".events tbody tr") + ".innerText.includes"
	tab.fill(".filters", "subject", "half typed")
	c.append(t, "order/1", "seen.live", "{}")
	tab.await(first + `("seen.live")`)
	if got := tab.ask(find("[name=subject]") + ".value"); got != "half typed" {
		t.Errorf("an update changed the typed text to %q", got)
	}

	tab.ask("scrollTo(0, 1000)")
	c.append(t, "order/1", "held.back", "{}")
	c.append(t, "order/1", "held.back", "{}")
	tab.awaitText("#fresh", "2 new rows")
	tab.ask(`(getSelection().selectAllChildren(` + find("tbody td.type") + `), scrollTo(0, 0))`)
	c.append(t, "order/1", "held.back", "{}")
	tab.awaitText("#fresh", "3 new rows")
	if got := tab.ask("getSelection()"); got != "seen.live" || tab.ask(first+`("seen.live")`) != "true" {
		t.Errorf("the list has moved under the reader; the selection is %q", got)
	}
	tab.click("#fresh")
	tab.await(first + `("held.back") && ` + find("#fresh") + ".hidden")

	// A second tab is the clock: after two of its updates, the hidden tab would have had one.
	tab.open("events?stream=order/*")
	hide(t, tab.ctx, true)
	clock := openConsole(t, strings.TrimSuffix(tab.base, "/console/"), tab)
	clock.open("events?stream=order/*")
	before := tab.countRequests()
	for _, typ := range []string{"tick.one", "tick.two"} {
		c.append(t, "order/1", typ, "{}")
		clock.await(first + "(" + quoted(typ) + ")")
	}
	if after := tab.countRequests(); after != before {
		t.Errorf("a hidden tab made %d requests", after-before)
	}
	hide(t, tab.ctx, false)
	tab.await(first + `("tick.two")`)
}

func useStreams(t *testing.T, c *consoleCluster, tab *consoleTab) {
	c.append(t, "trial/1", "tried", "{}")
	kept := c.append(t, "trial/2", "tried", "{}")
	tab.open("streams?prefix=trial/")
	tab.awaitText("tbody", "trial/2")
	tab.click("[data-action='streams.purge']")
	tab.fill("#dialog", "retype", "trial/2")
	tab.await(find("#dialog footer .main") + ".disabled")
	tab.checkClean("purge-dialog")
	if got := tab.confirm("retype", "trial/1"); !strings.Contains(got, "edri streams purge trial/1 --before 2") {
		t.Errorf("the outcome is %q", got)
	}
	if got := c.read(t, client.Query{StreamPrefix: "trial/"}); len(got) != 1 || got[0].Position != kept {
		t.Errorf("these events are left: %+v", got)
	}
	tab.awaitText("tbody tr", "deleted")
}

// useOverview uses the search box, and loads the first page in ten tabs of a new browser.
func useOverview(t *testing.T, c *consoleCluster, tab *consoleTab) {
	position := c.append(t, "sought", "was.found", "{}")
	c.settle(t)
	tab.open("streams")
	search := func(text string) {
		// The driver would type the slash even if the page prevents that.
		tab.await(`!document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "/", bubbles: true, cancelable: true}))`)
		tab.keys(text + "\r")
	}
	search(position.String())
	tab.awaitText("h1", "was.found")
	search("sought")
	tab.await(`location.search === "?stream=sought"`)

	server := strings.TrimSuffix(tab.base, "/console/")
	tabs := []*consoleTab{openConsole(t, server)}
	tabs[0].do(chromedp.Navigate(server + "/"))
	tabs[0].awaitText("h1", "The cluster takes writes.")
	first := tabs[0].ask(`performance.getEntries().filter(e => e.initiatorType !== "fetch").reduce((sum, e) => sum + (e.transferSize ?? 0), 0)`)
	t.Logf("a first visit loads %s bytes", first)
	if tabs[0].ask(first+" > 5000 && "+first+" <= 60000") != "true" {
		t.Errorf("a first visit loads %s bytes, want at most 60,000", first)
	}
	for len(tabs) < 10 {
		tabs = append(tabs, openConsole(t, server, tabs[0]))
	}
	for _, tab := range tabs {
		tab.open("events?stream=tabs")
		hide(t, tab.ctx, false) // as in ten windows
	}
	c.append(t, "tabs", "seen.everywhere", "{}")
	for _, tab := range tabs {
		tab.awaitText(".events tbody", "seen.everywhere")
	}
}
