package browser

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/chromedp"
)

// blockPage has a form in a live block. Its function update stands in for the gateway's event stream.
const blockPage = `<!doctype html><script>
var stream, $ = (selector) => document.querySelector(selector);
window.EventSource = class extends EventTarget {
  constructor(url) { super(); this.url = url; stream = this; }
  close() { this.closed = true; }
};
var update = (stock, item = "tea") => stream.dispatchEvent(new MessageEvent("blocks", {data: JSON.stringify({lot:
  "<b>" + stock + "</b><form><input type=hidden name=Idempotency-Key><input type=hidden name=item value=" + item +
  "><input name=note><input type=checkbox name=gift><button>Buy</button></form>"})}));
var fire = (selector, type) => $(selector).dispatchEvent(new Event(type, {bubbles: true}));
var shown = () => [$("b").innerText, $("[name=note]").value, $("[name=gift]").checked].join();
</script><body><div data-live="lot"></div><script src="/edri.js" data-last="1"></script>`

func TestLiveUpdatesDoNotDisturbForms(t *testing.T) {
	t.Parallel()
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/edri.js" {
			http.ServeFile(w, r, "../../gateway/live/edri.js")
			return
		}
		_, _ = io.WriteString(w, blockPage)
	}))
	t.Cleanup(site.Close)
	tab := openBrowser(t)
	do(t, tab, chromedp.Navigate(site.URL+"/?last=Smith"))
	for _, step := range []struct{ name, action, value, want string }{
		{"the page keeps its parameter last", "", "stream.url.search", "?last=1&last=Smith"},
		{"input is kept", `update(10); $("[name=note]").value = "hi"; fire("[name=note]", "input"); $("[name=gift]").click(); update(9); update(8)`, "shown()", "8,hi,true"},
		{"input does not move to another item", `update(7, "rum")`, "shown()", "7,,false"},
		{"an update waits for a click", `fire("button", "pointerdown"); update(6)`, "shown()", "7,,false"},
		{"it follows the click", `fire("button", "pointerup")`, "shown()", "6,,false"},
		{"an update waits for the answer", `fire("form", "submit"); update(5)`, "shown()", "6,,false"},
		{"it follows the answer", `document.cookie = "edri-answered=A"`, "shown()", "5,,false"},
		{"a new body ends the stream", `document.body.innerHTML = "<p data-live=lot>"`, "String(stream.closed)", "true"},
	} {
		ask(t, tab, step.action+`; ""`)
		await(t, step.name, func() bool { return ask(t, tab, step.value) == step.want })
	}
}
