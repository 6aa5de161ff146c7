package console_test

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

var (
	buttonPattern = regexp.MustCompile(`data-action="([^"]*)" data-args="([^"]*)"([^>]*)>`)
	linkPattern   = regexp.MustCompile(`<a [^>]*href="/console/([^"]*)`)
	tickPattern   = regexp.MustCompile(`<input type="checkbox" name="run" value="([^"]*)" aria-label="Select (?:waiting|blocked|retrying)-[23]"`)
	riskPattern   = regexp.MustCompile(`name="(accept:[a-z]+)"`)
	formPattern   = regexp.MustCompile(`data-do="([^"]*)" data-args="([^"]*)"`)
	// spared finds the arguments of buttons for the own rights of the test, and for runs without handlers.
	spared       = regexp.MustCompile(`admin|harness|type=pack`)
	fieldPattern = regexp.MustCompile(`<(?:input|textarea|select) name="([^"]*)"(?: value="([^"]*)"| data-retype="([^"]*)"|><option value="([^"]*)")?`)
)

// typed is what a user types into a field, by the action's name or its first word, and the field's name.
var typed = map[string]string{
	"reason": "a test", "subscription to": "first", "schedule from": "3d", "key key": "new", "key value": "{}",
	"run.signal name": "other", "run.update name": "rename", "run.update input": `"c-1"`, "run.query name": "customer", "run result": `"by hand"`,
	"runs.start type": "fulfil", "runs.start input": "{}", "role principal": "token/new", "role role": "reader", "token name": "new", "events type": "typed",
	"queue key": "north", "queue weight": "2",
}

// last has the actions that take away what other actions need, in the order in which the test takes them.
var last = []string{"pending.skip", "dead.dismiss", "dead.redrive-all", "subscription.seek", "link.pause", "queue.rm", "run.complete", "runs.retry", "runs.matching", "runs.pause", "run.reset", "runs.cancel", "runs.terminate", "streams.purge"}

// Test 4 of the console: for each ready-made role, every link leads to a page, and every button succeeds.
func TestWhatAPageOffersSucceeds(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	// A role that changes the scene comes last in its group. The number is of its kinds of actions, at least.
	for _, group := range [][]struct {
		role    string
		actions int
	}{
		{{"backup", 0}, {"reader", 1}, {"link", 1}, {"writer", 7}, {"operator", 0}},
		{{"oncall", 27}}, {{"worker", 30}}, {{"admin", len(console.ActionNames())}},
	} {
		t.Run(group[0].role, func(t *testing.T) {
			t.Parallel()
			h := open(t)
			h.token("admin")
			scene := consoletest.Fill(t, h.client, servertest.Node(t, nil))
			if list, err := h.client.Access(t.Context()); err != nil || slices.IndexFunc(list.Roles, func(r client.Role) bool { return !r.ReadyMade }) != 8 {
				t.Fatalf("the test must know all ready-made roles: %v, %v", list.Roles, err)
			}
			h.showRunningRepair("fulfil")
			h.forgetAFailure()
			for _, g := range group {
				user := h.as(g.role)
				done := user.takeOffers(user.followLinks(slices.Concat(scene.Paths, scene.HostilePaths)))
				if g.role == "admin" { // This run comes last, because its retry is rightly refused until somebody answers.
					h.failAndDeploy()
					if r, steps := user.takeOffer("runs.answer", []string{"run?id=o"}); r.Status == http.StatusOK {
						done = append(done, steps...)
					}
				}
				if len(done) < g.actions {
					t.Errorf("%s was offered %d kinds of actions, want %d; not: %v", g.role, len(done), g.actions,
						slices.DeleteFunc(console.ActionNames(), func(name string) bool { return slices.Contains(done, name) }))
				}
			}
		})
	}
}

// forgetAFailure lets retention delete a run that has timed out.
func (h *harness) forgetAFailure() {
	h.must(h.client.Define(h.t.Context(), workflows.Definition{Name: "brief", Version: 1, RetentionAge: time.Millisecond}))
	_, _, err := h.client.StartRun(h.t.Context(), workflows.Start{Type: "brief", Timeout: time.Millisecond})
	h.must(err)
}

// followLinks opens the overview, and each of the paths that the user may see. It follows one link of each
// shape, and returns the paths of all pages.
func (h *harness) followLinks(paths []string) (seen []string) {
	h.t.Helper()
	shapes := map[string]bool{}
	queue := append([]string{""}, paths...)
	for i := 0; i < len(queue); i++ {
		page, linked := h.get(queue[i]), i == 0 || i > len(paths)
		if page.Status != http.StatusOK || strings.Contains(page.Body, `class="problem`) {
			if linked {
				h.t.Errorf("a link leads to %q, which has the status %d: %.600s", queue[i], page.Status, page.Text())
			}
			continue
		}
		seen = append(seen, queue[i])
		for _, m := range linkPattern.FindAllStringSubmatch(page.Body, -1) {
			to, err := url.Parse(html.UnescapeString(m[1]))
			h.must(err)
			to.Fragment = ""
			if shape := fmt.Sprint(to.Path, slices.Sorted(maps.Keys(to.Query()))); !shapes[shape] {
				shapes[shape], queue = true, append(queue, to.String())
			}
		}
	}
	return seen
}

// takeOffers uses one button of each action on the pages, and returns the names of the actions that succeeded.
func (h *harness) takeOffers(paths []string) (done []string) {
	h.t.Helper()
	offered := map[string][]string{}
	for _, path := range paths {
		for _, m := range buttonPattern.FindAllStringSubmatch(h.get(path).Body, -1) {
			offered[m[1]] = slices.Compact(append(offered[m[1]], path))
		}
	}
	names := slices.Sorted(maps.Keys(offered))
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(last, a) - slices.Index(last, b) })
	for _, name := range names {
		// The work that an earlier action has set off may overtake a page. The next page must then be right.
		var r reply
		for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
			var steps []string
			if r, steps = h.takeOffer(name, offered[name]); r.Status == http.StatusOK {
				done = append(done, steps...)
			}
			if r.Status != 0 && r.Status != http.StatusConflict && r.Status != http.StatusNotFound || time.Now().After(end) {
				break
			}
		}
		if r.Status != http.StatusOK {
			h.t.Errorf("%s on %v: status %d: %s", name, offered[name], r.Status, r.Text())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(done)))
}

// takeOffer clicks the last button of an action, and confirms all dialogs. The status is 0 if there is no button.
func (h *harness) takeOffer(name string, paths []string) (r reply, steps []string) {
	for _, path := range slices.Backward(paths) {
		page := h.get(path)
		for _, m := range slices.Backward(buttonPattern.FindAllStringSubmatch(page.Body, -1)) {
			args := html.UnescapeString(m[2])
			if m[1] != name || spared.MatchString(args) {
				continue
			}
			if strings.Contains(m[3], "data-selection") {
				for _, tick := range tickPattern.FindAllStringSubmatch(page.Body, -1) {
					args += "&run=" + url.QueryEscape(html.UnescapeString(tick[1]))
				}
				if !strings.Contains(args, "run=") {
					continue
				}
			}
			for next := show.Base + "do/" + name + "?" + args; next != ""; next = r.Header.Get("Edri-Next") {
				if r = h.get(strings.TrimPrefix(next, show.Base)); r.Status == http.StatusOK {
					steps = append(steps, formPattern.FindStringSubmatch(r.Body)[1])
					r = h.confirm(r)
				}
			}
			return r, steps
		}
	}
	return r, nil
}

// confirm fills a dialog's fields, and sends it.
func (h *harness) confirm(dialog reply) reply {
	m := formPattern.FindStringSubmatch(dialog.Body)
	name := m[1]
	form, err := url.ParseQuery(html.UnescapeString(m[2]))
	h.must(err)
	kind, _, _ := strings.Cut(name, ".")
	for _, f := range fieldPattern.FindAllStringSubmatch(dialog.Body, -1) {
		form.Set(f[1], cmp.Or(typed[name+" "+f[1]], html.UnescapeString(f[2]+f[3]), typed[kind+" "+f[1]], typed[f[1]], html.UnescapeString(f[4])))
	}
	for _, risk := range riskPattern.FindAllStringSubmatch(dialog.Body, -1) {
		form.Set(risk[1], "true")
	}
	form.Set("once", rand.Text())
	return h.send(http.MethodPost, "do/"+name, form)
}
