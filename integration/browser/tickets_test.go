package browser

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// awaitText waits until a tab has loaded a page with a text.
func awaitText(t *testing.T, tab context.Context, text string) {
	t.Helper()
	await(t, "the page has "+text, func() bool {
		page, err := chromedp.Run(tab, chromedp.Evaluate[string](`document.readyState == "complete" ? document.body.innerText : ""`))
		return err == nil && strings.Contains(page, text) // a navigation may interrupt the question
	})
}

// submit fills in fields by their names, and presses the button with a text.
func submit(t *testing.T, tab context.Context, button string, fields ...string) {
	t.Helper()
	for i := 0; i < len(fields); i += 2 {
		ask(t, tab, fmt.Sprintf(`document.querySelector("[name=%s]").value = %q`, fields[i], fields[i+1]))
	}
	ask(t, tab, fmt.Sprintf(`setTimeout(() => [...document.querySelectorAll("button")].find((b) => b.innerText == %q).click()), ""`, button))
}

func TestATicketFromSignUpToLogout(t *testing.T) {
	t.Parallel()
	s := develop(t, "../../examples/tickets")
	worker := program("tickets")
	worker.Env = append(os.Environ(), "EDRI_URL="+s.api)
	run(t, worker)
	await(t, "the types are applied and the worker runs", func() bool {
		for procedure, name := range map[string]string{"Types/Get": "ticket.open", "Subscriptions/Get": "desk"} {
			answer, err := http.Post(s.api+"/edri.v1."+procedure, "application/json", strings.NewReader(`{"name":"`+name+`"}`))
			if err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
				return false
			}
		}
		return true
	})

	tab := openBrowser(t)
	do(t, tab, chromedp.Navigate(s.url))
	submit(t, tab, "Create an account", "name", "Ann", "password", "secret of ann")
	awaitText(t, tab, "Welcome, ann.")
	if cookies := ask(t, tab, "document.cookie"); cookies != "" {
		t.Errorf("scripts can read the cookies %s", cookies)
	}
	submit(t, tab, "Open a ticket", "title", "No toner")
	awaitText(t, tab, "Your ticket is open.")
	ticket := ask(t, tab, "location.href")

	// Another customer gets neither the ticket's page nor its live updates.
	stranger := openBrowser(t)
	do(t, stranger, chromedp.Navigate(s.url))
	submit(t, stranger, "Create an account", "name", "Bob", "password", "secret of bob")
	awaitText(t, stranger, "There are no tickets here.")
	for accept, query := range map[string]string{"text/html": "", "text/event-stream": "?last="} {
		ask(t, stranger, fmt.Sprintf(`fetch(%q, {headers: {Accept: %q}}).then((r) => document.body.append("%[2]s: " + r.status)), ""`, ticket+query, accept))
		awaitText(t, stranger, accept+": 404")
	}

	// The page of a refused form stays live, and keeps the form.
	submit(t, tab, "Comment", "text", strings.Repeat("long ", 101))
	awaitText(t, tab, "at most 500 characters")
	hide(t, tab, false)
	other := openTab(t, tab)
	do(t, other, chromedp.Navigate(ticket))
	submit(t, other, "Close")
	awaitText(t, other, "The ticket is closed.")
	awaitText(t, tab, "Reopen")
	if got := ask(t, tab, `document.querySelector("textarea").value.length + document.querySelector("em").textContent`); got != "505must have at most 500 characters" {
		t.Errorf("after an update the form has %s", got)
	}

	// When its ticket is gone, it loads the page, and does not send the form again.
	// Both tabs want to reload at once, which must cost neither the form's answer nor its message.
	ask(t, tab, `Math.random = () => 0, ""`)
	ask(t, other, `Math.random = () => 0, ""`)
	submit(t, other, "Delete")
	awaitText(t, other, "“No toner” is deleted.")
	awaitText(t, tab, "There is no such ticket")

	submit(t, other, "Log out")
	awaitText(t, other, "You are logged out.")
	ask(t, other, `setTimeout(() => history.back()), ""`)
	await(t, "the back button leads to the login too", func() bool {
		page, _ := chromedp.Run(other, chromedp.Evaluate[string]("document.body.innerText"))
		return strings.Contains(page, "Create an account") && !strings.Contains(page, "You are logged out.")
	})
}
