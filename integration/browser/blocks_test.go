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
var stream, key, form = "method=post", button = "", $ = (selector) => document.querySelector(selector);
window.EventSource = class extends EventTarget {
  constructor(url) { super(); this.url = url; stream = this; }
  close() { this.closed = true; }
};
var update = (stock, item = "tea") => stream.dispatchEvent(new MessageEvent("blocks", {data: JSON.stringify({lot:
  "<b>" + stock + "</b><form " + form + "><input type=hidden name=Idempotency-Key><input type=hidden name=item value=" + item +
  "><input name=note><input type=checkbox name=gift><button " + button + ">Buy</button></form>"})}));
var fire = (selector, type) => $(selector).dispatchEvent(new Event(type, {bubbles: true}));
var type = () => { $("[name=note]").value = "hi"; fire("[name=note]", "input"); };
var submit = () => $("form").dispatchEvent(new SubmitEvent("submit", {submitter: $("button")}));
var shown = () => [$("b").innerText, $("[name=note]").value, $("[name=gift]").checked].join();
</script><body><div data-live="lot"></div><script src="/edri.js" data-last="1"></script>`

func TestLiveUpdatesDoNotDisturbForms(t *testing.T) {
	t.Parallel()
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/edri.js" {
			http.ServeFile(w, r, "../../gateway/internal/live/edri.js")
			return
		}
		_, _ = io.WriteString(w, blockPage)
	}))
	t.Cleanup(site.Close)
	tab := openBrowser(t)
	do(t, tab, chromedp.Navigate(site.URL+"/?last=Smith"))
	for _, step := range []struct{ name, action, value, want string }{
		{"the page keeps its parameter last", "", "stream.url.search", "?last=1&last=Smith"},
		{"input is kept", `update(10); type(); $("[name=gift]").click(); update(9); update(8)`, "shown()", "8,hi,true"},
		{"input does not move to another item", `update(7, "rum")`, "shown()", "7,,false"},
		{"an update waits for a click", `fire("button", "pointerdown"); update(6)`, "shown()", "7,,false"},
		{"it follows the click", `fire("button", "pointerup")`, "shown()", "6,,false"},
		{"an update waits for the answer", `fire("form", "submit"); update(5)`, "shown()", "6,,false"},
		{"it follows the answer", `document.cookie = "edri-answered=A"`, "shown()", "5,,false"},
		{"new input gets a new key", `submit(); update(11); key = $("input").value; type()`, `String(key !== $("input").value)`, "true"},
		{"new input ends the wait", "", "shown()", "11,hi,false"},
		{"a button may send the input", `type(); fire("button", "click"); update(12)`, "shown()", "12,,false"},
		{"a script may send the input", `type(); new FormData($("form")); update(13)`, "shown()", "13,,false"},
		{"htmx sends the input", `type(); fire("[name=note]", "htmx:beforeRequest"); update(14)`, "shown()", "14,,false"},
		{"a script's form keeps no input", `form = ""; update(0); type(); update(15)`, "shown()", "15,,false"},
		{"data-id names an item", `form = "method=post data-id=1"; update(0); type(); form += "0"; update(16)`, "shown()", "16,,false"},
		{"one id may serve two items", `form = "method=post id=f"; update(0); type(); update(17, "rum")`, "shown()", "17,,false"},
		{"a button names an item", `button = "value=1"; update(0); type(); button += "0"; update(18)`, "shown()", "18,,false"},
		{"no wait for a dialog", `form = "method=dialog"; update(0); submit(); update(19)`, "shown()", "19,,false"},
		{"no wait for a frame", `form = "method=post"; button = "formtarget=f"; update(0); submit(); update(20)`, "shown()", "20,,false"},
		{"no wait for a form that is rendered as busy", `form += " aria-busy=true"; update(0); update(21)`, "shown()", "21,,false"},
		{"a new body ends the stream", `document.body.innerHTML = "<p data-live=lot>"`, "String(stream.closed)", "true"},
	} {
		ask(t, tab, step.action+`; ""`)
		await(t, step.name, func() bool { return ask(t, tab, step.value) == step.want })
	}
}
