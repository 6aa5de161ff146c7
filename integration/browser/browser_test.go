package browser

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// openBrowser starts Chromium with an empty profile, and returns its first tab. Without Chromium the test is
// skipped.
func openBrowser(t *testing.T, more ...chromedp.ExecAllocatorOption) context.Context {
	t.Helper()
	path := ""
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if found, err := exec.LookPath(name); err == nil && path == "" {
			path = found
		}
	}
	if path == "" {
		t.Skip("needs Chromium: apt-get install chromium")
	}
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(path), chromedp.Headless, chromedp.DisableGPU, chromedp.NoFirstRun, // with a new profile
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-sync", true),
	}
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium has none for root
	}
	ctx, end := chromedp.NewExecAllocator(context.Background(), append(options, more...)...)
	t.Cleanup(end)
	return openTab(t, ctx)
}

// openTab opens a tab, in the browser of another one if that is given.
func openTab(t *testing.T, browser context.Context) context.Context {
	t.Helper()
	tab, closeTab := chromedp.NewContext(browser)
	t.Cleanup(closeTab)
	do(t, tab) // without a limit, which would be that of the browser
	tab, cancel := context.WithTimeout(tab, time.Minute)
	t.Cleanup(cancel)
	return tab
}

// do carries out steps in a tab.
func do(t *testing.T, tab context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	if err := chromedp.Do(tab, steps...); err != nil {
		t.Fatal(err)
	}
}

// ask returns the value of an expression in a tab.
func ask(t *testing.T, tab context.Context, expression string) string {
	t.Helper()
	value, err := chromedp.Run(tab, chromedp.Evaluate[string](expression))
	if err != nil {
		t.Fatal(err)
	}
	return value
}

// order fills the form in for Ann, and sends it by press, which clicks or double-clicks.
func order(t *testing.T, s *shop, tab context.Context, press func(chromedp.CSS, ...chromedp.QueryOption) chromedp.Action[chromedp.Void]) {
	t.Helper()
	do(t, tab, chromedp.Navigate(s.url), chromedp.SendKeys(chromedp.CSS("[name=name]"), "Ann"),
		chromedp.SendKeys(chromedp.CSS("[name=item]"), "tea"), press("button"))
}

// awaitOrder waits until a tab is at the page of an order, and returns its URL.
func awaitOrder(t *testing.T, tab context.Context) string {
	t.Helper()
	await(t, "the form leads to an order", func() bool { return ask(t, tab, `location.pathname.split("/").at(-2)`) == "orders" })
	return ask(t, tab, "location.href")
}

func TestFormOrdersOnce(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	tab := openBrowser(t)
	order(t, s, tab, chromedp.DoubleClick)
	first := awaitOrder(t, tab)
	if n := count(t, s.url, "for Ann"); n != 1 {
		t.Errorf("a double click made %d orders, want 1", n)
	}
	// The back button leads to the form as it was sent.
	ask(t, tab, `history.back(), ""`)
	await(t, "the browser goes back", func() bool { return ask(t, tab, "location.pathname") == "/" })
	ask(t, tab, `document.querySelector("button").click(), ""`)
	if again := awaitOrder(t, tab); again != first {
		t.Errorf("the same form made the orders %s and %s", first, again)
	}
}

// The page is loaded again while the shop has not answered yet.
func TestReloadDoesNotEndAnOrder(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	tab := openBrowser(t)
	signal(t, s, syscall.SIGSTOP)
	order(t, s, tab, chromedp.Click)
	await(t, "the request is made", func() bool { return count(t, s.api+"/v1/events?type=order.place", `"Ann"`) == 1 })
	do(t, tab, chromedp.Reload())
	signal(t, s, syscall.SIGCONT)
	await(t, "the page shows the order", func() bool { return ask(t, tab, "document.body.innerText.includes('for Ann').toString()") == "true" })
	if n := count(t, s.url, "for Ann"); n != 1 {
		t.Errorf("Ann has %d orders, want 1", n)
	}
}

// signal stops the handler of the orders, or lets it go on.
func signal(t *testing.T, s *shop, sig syscall.Signal) {
	t.Helper()
	if err := s.worker.Signal(sig); err != nil {
		t.Fatal(err)
	}
}

func TestTabsFollowAnOrder(t *testing.T) {
	t.Parallel()
	s := openShop(t)
	seen := openBrowser(t)
	hidden := openTab(t, seen)
	order(t, s, seen, chromedp.Click)
	page := awaitOrder(t, seen)
	for _, tab := range []context.Context{seen, hidden} {
		do(t, tab, chromedp.Navigate(page))
		ask(t, tab, `document.title = "not loaded again"`)
	}
	status := func(tab context.Context) string { return ask(t, tab, `document.querySelector("b").innerText`) }
	hide(t, hidden, true)
	before := status(hidden)
	await(t, "the order is packed", func() bool { return status(seen) == "packed" })
	if now := status(hidden); now != before {
		t.Errorf("a hidden tab went on from %s to %s", before, now)
	}
	hide(t, hidden, false)
	await(t, "the hidden tab shows it too", func() bool { return status(hidden) == "packed" })
	for _, tab := range []context.Context{seen, hidden} {
		if title := ask(t, tab, "document.title"); title != "not loaded again" {
			t.Errorf("a page was loaded again: its title is %q", title)
		}
	}
}

// hide tells a page that its tab is hidden, which no tab is without a window.
func hide(t *testing.T, tab context.Context, is bool) {
	t.Helper()
	ask(t, tab, fmt.Sprintf(`Object.defineProperty(document, "hidden", {value: %t, configurable: true}),
		document.dispatchEvent(new Event("visibilitychange")), ""`, is))
}
