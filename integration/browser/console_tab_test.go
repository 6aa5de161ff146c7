package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// axeFile is where 'make axe' puts the checker of accessibility.
const axeFile = "../../bin/.axe/node_modules/axe-core/axe.min.js"

var axeSource = sync.OnceValue(func() string {
	text, _ := os.ReadFile(axeFile) // empty if axe is not installed
	return string(text)
})

// consoleTab is a tab that shows a console. It notes script errors, and requests to other origins.
type consoleTab struct {
	t    *testing.T
	ctx  context.Context
	base string // ends with /console/

	mu       sync.Mutex
	faults   []string
	requests int
	allowed  []string // further origins that the tab may call
}

// openConsole opens a tab for the console of a server. It is in the browser of another tab, if one is given.
func openConsole(t *testing.T, server string, beside ...*consoleTab) *consoleTab {
	t.Helper()
	tab := &consoleTab{t: t, base: server + "/console/"}
	if len(beside) > 0 {
		tab.ctx = openTab(t, beside[0].ctx)
	} else {
		tab.ctx = openBrowser(t, chromedp.IgnoreCertErrors, chromedp.Flag("hide-scrollbars", true))
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(tab.ctx), 15*time.Minute) // longer than other tests need
	t.Cleanup(cancel)
	tab.ctx = ctx
	tab.must(chromedp.Listen(ctx, tab.note))
	tab.resize(1280)
	return tab
}

// in lends the tab to a subtest, until done is called.
func (tab *consoleTab) in(t *testing.T) (done func()) {
	outer := tab.t
	tab.t = t
	return func() { tab.t = outer }
}

func (tab *consoleTab) note(ev any) {
	tab.mu.Lock()
	defer tab.mu.Unlock()
	switch ev := ev.(type) {
	case *runtime.EventExceptionThrown:
		tab.faults = append(tab.faults, fmt.Sprintf("script error in line %d: %+v", ev.ExceptionDetails.LineNumber+1, ev.ExceptionDetails.Exception))
	case *page.EventJavascriptDialogOpening:
		tab.faults = append(tab.faults, "data ran as script: "+ev.Message)
	case *log.EventEntryAdded:
		if ev.Entry.Source != "network" && ev.Entry.Level == "error" { // such as a breach of the content security policy
			tab.faults = append(tab.faults, ev.Entry.Text)
		}
	case *network.EventRequestWillBeSent:
		tab.requests++
		to := strings.TrimPrefix(ev.Request.URL, "blob:")
		within := func(origin string) bool { return strings.HasPrefix(to, origin+"/") }
		if !within(strings.TrimSuffix(tab.base, "/console/")) && !slices.ContainsFunc(tab.allowed, within) {
			tab.faults = append(tab.faults, "request to "+to)
		}
	}
}

func (tab *consoleTab) must(err error) {
	tab.t.Helper()
	if err != nil {
		tab.t.Fatal(err)
	}
}

func (tab *consoleTab) do(steps ...chromedp.Action[chromedp.Void]) {
	tab.t.Helper()
	ctx, cancel := context.WithTimeout(tab.ctx, time.Minute)
	defer cancel()
	tab.must(chromedp.Do(ctx, steps...))
}

func (tab *consoleTab) evaluate(expression string) (string, error) {
	return chromedp.Run(tab.ctx, chromedp.Evaluate[string](`(async () => String(await (`+expression+`)))()`, chromedp.EvalAwaitPromise))
}

// ask returns the value of an expression as text.
func (tab *consoleTab) ask(expression string) string {
	tab.t.Helper()
	value, err := tab.evaluate(expression)
	tab.must(err)
	return value
}

// await waits until an expression is true. It allows for elections.
func (tab *consoleTab) await(expression string) {
	tab.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		value, err := tab.evaluate("Boolean(" + expression + ")") // fails while the tab moves to another page
		if value == "true" {
			return
		}
		if time.Now().After(end) {
			text, _ := tab.evaluate(`location.href + "\n" + document.body.innerText.slice(0, 3000)`)
			tab.t.Fatalf("not within a minute: %s (%v)\n%s", expression, err, text)
		}
	}
}

func quoted(text string) string {
	b, _ := json.Marshal(text) // a string has a form
	return string(b)
}

// find is the expression for the first element of a selector.
func find(selector string) string { return "document.querySelector(" + quoted(selector) + ")" }

// awaitText waits until an element shows a text.
func (tab *consoleTab) awaitText(selector, text string) {
	tab.t.Helper()
	tab.await(find(selector) + "?.innerText.includes(" + quoted(text) + ")")
}

// open loads a path after /console/.
func (tab *consoleTab) open(path string) {
	tab.t.Helper()
	tab.do(chromedp.MouseEvent("mouseMoved", 0, 0), chromedp.Navigate(tab.base+path))
	tab.await(find("main h1"))
}

// click clicks an element, after it has opened the menu around it. Its position is not used, since a live page may move it meanwhile.
func (tab *consoleTab) click(selector string) {
	tab.t.Helper()
	tab.await(`(e => e?.matches(":not(:disabled, [aria-busy])") && (e.closest(".menu:not([open]) > div")?.previousElementSibling.click(), e.checkVisibility()) && (e.click(), true))(` + find(selector) + `)`)
}

// fill sets fields of a form, by pairs of name and value.
func (tab *consoleTab) fill(form string, pairs ...string) {
	tab.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		input := find(form + " [name=" + quoted(pairs[i]) + "]")
		tab.await(input)
		tab.ask(`(e => { e.type === "checkbox" ? e.checked = ` + fmt.Sprint(pairs[i+1] != "") + ` : e.value = ` + quoted(pairs[i+1]) +
			`; e.dispatchEvent(new Event("input", {bubbles: true})) })(` + input + `)`)
	}
}

// act clicks the first button of an action. If a dialog opens, it checks the dialog, sets its fields by
// pairs of name and value, and confirms. It returns the text of the outcome or the problem.
func (tab *consoleTab) act(action string, pairs ...string) string {
	tab.t.Helper()
	return tab.actOn("[data-action="+quoted(action)+"]", pairs...)
}

// actOn is act for the button that a selector finds.
func (tab *consoleTab) actOn(button string, pairs ...string) string {
	tab.t.Helper()
	tab.ask(`(` + find("#notice") + `.replaceChildren(), ` + find("#dialog") + `.close(), ` + find("#dialog") + `.replaceChildren())`)
	tab.click(button)
	tab.await(find("#dialog[open] > *, #notice > div"))
	if tab.ask(find("#dialog[open] form")) == "null" {
		return tab.ask(find("#dialog[open] > *, #notice > div") + ".innerText")
	}
	return tab.confirm(pairs...)
}

// confirm is the second half of act, for a dialog that is open. If another dialog follows, it returns that dialog's text.
func (tab *consoleTab) confirm(pairs ...string) string {
	tab.t.Helper()
	tab.fill("#dialog", pairs...)
	tab.checkAccessibility(find("#dialog"), "")
	tab.ask(`(` + find("#dialog form") + `.dataset.sent = "", ` + find("#dialog [role=alert]") + `.replaceChildren())`)
	tab.click("#dialog footer .main")
	result := find("#dialog[open] .problem, #dialog[open] > :not([data-sent])") + " ?? " + find("#notice > div")
	tab.await(result)
	return tab.ask("(" + result + ").innerText")
}

func (tab *consoleTab) resize(width int64) {
	tab.t.Helper()
	tab.do(chromedp.EmulateViewport(width, 800))
}

func (tab *consoleTab) setTheme(theme string) {
	tab.t.Helper()
	_, err := chromedp.Call(tab.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
		{Name: "prefers-color-scheme", Value: theme}, {Name: "prefers-reduced-motion", Value: "reduce"},
	}})
	tab.must(err)
}

// checkAccessibility runs axe on an element: all its rules, or only those that a list names.
func (tab *consoleTab) checkAccessibility(element, rules string) {
	tab.t.Helper()
	if axeSource() == "" {
		tab.t.Log("left out: the checks of accessibility need axe: run make axe")
		return
	}
	if tab.ask("typeof axe") == "undefined" {
		_, err := chromedp.Run(tab.ctx, chromedp.Evaluate[string](axeSource()+`; ""`))
		tab.must(err)
	}
	options := `rules: {"target-size": {enabled: true}}`
	if rules != "" {
		options = "runOnly: " + quoted(rules) + ".split(' ')"
	}
	if found := tab.ask(`axe.run(` + element + `, {preload: false, resultTypes: ["violations"], ` + options + `}).then(r => r.violations.map(
		v => v.id + ": " + v.nodes[0].html.slice(0, 200) + "\n" + v.nodes[0].failureSummary).join("\n"))`); found != "" {
		tab.t.Errorf("axe finds on %s:\n%s", tab.ask("location.href"), found)
	}
}

// checkClean checks the page that is shown, in both themes and in a narrow window. With EDRI_SHOTS=DIR
// it saves pictures of them.
func (tab *consoleTab) checkClean(name string) {
	tab.t.Helper()
	for _, look := range []struct {
		name, theme string
		width       int64
		rules       string // that the look can change
	}{
		{"narrow", "light", 360, "target-size scrollable-region-focusable"},
		{"dark", "dark", 1280, "color-contrast link-in-text-block"},
		{"light", "light", 1280, ""},
	} {
		tab.resize(look.width)
		tab.setTheme(look.theme)
		tab.checkAccessibility("document", look.rules)
		if width := tab.ask("document.documentElement.scrollWidth"); width != fmt.Sprint(look.width) {
			tab.t.Errorf("%s is %s px wide in a window of %d px", name, width, look.width)
		}
		if dir := os.Getenv("EDRI_SHOTS"); dir != "" {
			picture, err := chromedp.Run(tab.ctx, chromedp.FullScreenshot(100))
			tab.must(err)
			name, _ := url.QueryUnescape(name)
			name = regexp.MustCompile(`[^\w.]+`).ReplaceAllString(name, "-")
			tab.must(os.WriteFile(filepath.Join(dir, fmt.Sprintf("%.60s-%s.png", name, look.name)), picture, 0o600))
		}
	}
	if found := tab.ask(`[...document.body.querySelectorAll("script, img, iframe, object, embed, [onerror], [onload], [style]:not([style='']), a:not([href^='/console/'], [href^='#'], [href^='http://'], [href^='https://'])")].map(e => e.outerHTML)`); found != "" {
		tab.t.Errorf("%s has markup from data: %s", name, found)
	}
	if tab.ask(`/[\x00-\x08\x0b\x0c\x0e-\x1f\u202a-\u202e]/.test(`+find("#app")+`.innerText)`) == "true" {
		tab.t.Errorf("%s shows control characters", name)
	}
	tab.checkFaults()
}

func (tab *consoleTab) checkFaults() {
	tab.t.Helper()
	tab.mu.Lock()
	defer tab.mu.Unlock()
	for _, fault := range tab.faults {
		tab.t.Error(fault)
	}
	tab.faults = nil
}

func (tab *consoleTab) countRequests() int {
	tab.mu.Lock()
	defer tab.mu.Unlock()
	return tab.requests
}

// allow lets the tab call one more origin.
func (tab *consoleTab) allow(origin string) {
	tab.mu.Lock()
	defer tab.mu.Unlock()
	tab.allowed = append(tab.allowed, origin)
}
