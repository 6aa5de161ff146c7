package browser

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"
)

// useMenus opens the menu of a run, and the navigation on a phone.
func (u sceneUser) useMenus() {
	tab := u.tab
	tab.open("run?id=blocked-2")
	terminate := find("[data-action='runs.terminate']") + ".checkVisibility()"
	tab.await("!" + terminate)
	tab.click("header .menu summary")
	tab.await(terminate)
	tab.keys("\x1b")
	tab.await("!" + terminate)

	tab.resize(360)
	defer tab.resize(1280)
	allInSight := func(selector string) string {
		return find(selector) + ` && [...document.querySelectorAll(` + quoted(selector) + `)].map(e => e.getBoundingClientRect()).every(r => r.width && r.left >= 0 && r.right <= 360)`
	}
	tab.await(allInSight("#menu .pill"))
	tab.click("#sections")
	tab.await(allInSight("#menu li"))
	tab.click("#menu a[href$=access]")
	tab.await(find("#sections[aria-expanded=false]"))
	tab.await(allInSight("#menu .pill"))
}

// useTimeline chooses a step. Its details are beside the timeline, which stays in place. On a phone they are below.
func (u sceneUser) useTimeline() {
	tab := u.tab
	box := func(selector string) string { return find(selector) + ".getBoundingClientRect()" }
	tab.open("run?id=catalogue")
	tab.ask(`(scrollTo(0, 40), ` + find(".timeline") + `.scrollTop = 900)`)
	tab.click("#item-30 a")
	tab.await(find("#item-30[aria-current]"))
	tab.await(box("#chosen") + ".left >= " + box("#timeline") + ".right && scrollY === 40 && " + find(".timeline") + ".scrollTop === 900")

	tab.resize(360)
	defer tab.resize(1280)
	tab.click("#item-31 a")
	tab.await(find("#item-31[aria-current]"))
	tab.await(box("#chosen") + ".top >= " + box("#timeline") + ".bottom && " + box("#chosen") + ".top < innerHeight / 2")
}

func init() { consolePages = append(consolePages, consolePage{Name: "prefix", Act: useUnderPrefix}) }

// useUnderPrefix logs in and acts behind a proxy that removes a prefix, and tells the node nothing about it.
func useUnderPrefix(t *testing.T, c *consoleCluster, beside *consoleTab) {
	node, err := url.Parse(c.leader(t).URL())
	must(t, err)
	proxy := httptest.NewServer(http.StripPrefix("/ops/edri", httputil.NewSingleHostReverseProxy(node)))
	defer proxy.Close()
	token, err := c.client.CreateToken(t.Context(), "proxied", time.Time{})
	must(t, err)
	c.settle(t)
	tab := openConsole(t, proxy.URL+"/ops/edri", beside)
	tab.open("../")
	tab.await(find("#menu a[href='/ops/edri/console/events']"))
	tab.open("login")
	tab.await(find("form[action='/ops/edri/console/login']"))
	tab.fill("[data-token]", "token", token)
	tab.click("[data-token] button")
	tab.awaitText("#top", "token/proxied")
	tab.click("#menu a[href$=events]")
	tab.act("events.append", "type", "behind.proxy", "stream", "proxied")
	c.settle(t)
	tab.open("find?q=proxied")
	tab.awaitText(".events tbody", "behind.proxy")
	tab.awaitText("#top", "token/proxied")
	tab.checkFaults() // also that no request has left the prefix
}
