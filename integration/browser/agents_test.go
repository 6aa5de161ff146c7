package browser

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/edri-io/edri/integration/recipes"
	"github.com/edri-io/edri/internal/base/slow"
)

// The model wants two refunds at once. A person approves one and declines the other. The worker is killed while the
// agent waits for the person, and again in the middle of the answer.
func TestAgentRecipesSurviveKills(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, page := range []string{"agent-typescript", "agent-python"} {
		t.Run(page, func(t *testing.T) {
			r := recipes.Open(t, programs, page)
			model := startModel(t)
			r.Export("OPENAI_BASE_URL="+model.url, "OPENAI_API_KEY=none", "MODEL=mock")
			tab := context.WithoutCancel(openBrowser(t)) // Await has the time limit
			r.TypeAll()
			text := func() string { return strings.Join(strings.Fields(ask(t, tab, "document.body.innerText")), " ") }
			see := func(words string) {
				t.Helper()
				r.Await("the page shows "+words, func() bool { return strings.Contains(text(), words) })
			}
			decide := func(order, button string) {
				ask(t, tab, `[...document.querySelectorAll("p button")].find(b => b.innerText == "`+button+
					`" && b.parentNode.innerText.includes("`+order+`")).click(), ""`)
			}

			do(t, tab, chromedp.Navigate(r.Web))
			ask(t, tab, `document.forms[0].question.value = "Refund orders 7 and 8", document.forms[0].requestSubmit(), ""`)
			see("Refund order 7?")
			see("Refund order 8?")
			r.Crash("worker")
			decide("8", "Decline")
			see("Declined.")
			if got := r.Service.Applied("/refunds"); len(got) > 0 {
				t.Errorf("refunded without approval: %s", got)
			}
			decide("7", "Approve")
			see("This answer hangs")
			r.Crash("web")
			r.Crash("worker")
			see("completed")

			live := text()
			if !strings.HasPrefix(live, "Let me look. Refund order") || !strings.HasSuffix(live, "? Declined. Approved. "+finalAnswer+" completed") {
				t.Errorf("the page shows %q", live)
			}
			do(t, tab, chromedp.Reload())
			see(live)
			if got := r.Service.Applied("/refunds"); !slices.Equal(got, []string{`"7"`}) {
				t.Errorf("got the refunds %s, want only order 7", got)
			}
			if got := int(model.calls.Load()); got != len(modelTurns) {
				t.Errorf("the model got %d calls, want %d", got, len(modelTurns))
			}
		})
	}
}
