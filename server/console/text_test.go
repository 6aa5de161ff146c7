package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

func TestDifferentDataLooksDifferent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h, seen := open(t), map[string]string{}
	for _, data := range []string{
		`"ab"`, `"a\u0000b"`, `"a\ufffdb"`, `"a\ud800b"`, `"a\\ud800b"`, `"a\u202eb"`, `"a\\u202eb"`, `"a\u00adb"`, `"a\u2060b"`, `"a\u3164b"`,
		`"a\udb40\udc41b"`, `"a b"`, `"a\u00a0b"`, `"a\tb"`, `"a\nb"`, `"a\rb"`, `["a\" \"b","c"]`, `["a","b\" \"c"]`, `{"a":1}`, `{"a ":1}`, `{"a\u0000":1}`,
		"a\x00b", "a\ufffdb", `a\u0000b`, `a\u005cu0000b`, "a\rb", "a\nb",
	} {
		done, err := h.client.Append(t.Context(), "s", event.ExpectAny, event.Event{Source: "/test", Type: "t", Data: []byte(data), DataContentType: "text/plain"})
		h.must(err)
		page := h.get(fmt.Sprint("event?position=", done.Position)).Body
		page = page[max(strings.Index(page, `<div class="tree">`), strings.Index(page, "<pre>\n")):]
		page, _, _ = strings.Cut(page, "</pre>")
		page, _, _ = strings.Cut(page, "</div></d")
		shown := reply{Body: page}.Text()
		if other, same := seen[shown]; same || strings.ContainsFunc(shown, shell.Invisible) || len(shown) > 40 {
			t.Errorf("%q is shown as %q, like %q", data, shown, other)
		}
		seen[shown] = data
	}
	h.append("a\u2060b", "t", "1")
	if page := h.get("streams").Body; !strings.Contains(page, `a<mark>\u2060</mark>b`) {
		t.Errorf("the escape in a name is not marked:\n%s", page)
	}
}

func TestOfferedCommandsTakeNoNameForAFlag(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h, form := open(t), formOf()
	for _, name := range strings.Fields("name key run type stream id principal") {
		form.Set(name, "--file=note.txt")
	}
	for _, action := range strings.Fields("key.put link.pause queue.rm subscription.seek schedule.pause streams.purge run.signal run.reset runs.cancel runs.start role.bind") {
		h.expect(h.send(http.MethodPost, "command/"+action, form), http.StatusOK, " -- '--file=note.txt'")
	}
}

func TestPagesNamePeopleAndSayWhatIsHidden(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h, ctx := open(t), t.Context()
	bob := h.as("oncall")
	consoletest.Fill(t, h.client, servertest.Node(t, nil))
	var withDead string
	for s, err := range h.client.Subscriptions(ctx, "", client.Linearizable) {
		h.must(err)
		if s.Dead > 0 && s.Name != consoletest.HostileName {
			withDead = s.Name
		}
	}

	h.must(h.client.SetRole(ctx, client.Role{Name: "desk", Grants: []client.Grant{{May: []string{"read"}, Names: map[string][]string{"subscriptions": {withDead}}}}}))
	desk := h.as("desk")
	h.expect(desk.get("subscription?name="+withDead), http.StatusOK, "hidden from your role")
	for _, list := range strings.Fields("events streams runs queues keys schedules types links tunnels subscriptions?prefix=zz") {
		h.expect(desk.get(list), http.StatusOK, "Nothing here that you may read")
	}

	h.must(h.client.SetQueue(ctx, "q", workflows.Limits{AtOnce: 1}))
	for kind, name := range map[string]string{"subscription": withDead, "queue": "q", "link": "hub", "schedule": "report"} {
		h.expect(bob.do(kind+".pause", "name", name), http.StatusOK)
		h.await(kind+"?name="+name, "Paused by token/oncall")
		h.expect(bob.do(kind+".resume", "name", name), http.StatusOK)
		for _, done := range []string{"paused", "resumed"} {
			h.await("events?stream=edri/audit&actor=token/oncall&type=edri.control."+done, fmt.Sprintf(`{%q:%q}`, kind, name))
		}
	}

	_, err := bob.client.CompleteStep(ctx, client.RunID{ID: "blocked-1"}, client.Completion{Step: "charge", Result: []byte(`"paid"`)})
	h.must(err)
	h.must(bob.client.CancelRun(ctx, client.RunID{ID: "waiting-1"}, ""))
	h.must(h.as("writer").client.SignalRun(ctx, client.RunID{ID: "waiting-2"}, workflows.Signal{Name: "approved", Input: []byte(`"ann"`)}))
	h.must(bob.client.PauseRun(ctx, client.RunID{ID: "waiting-3"}, ""))
	h.must(bob.client.CancelRun(ctx, client.RunID{ID: "waiting-3"}, "")) // no worker sees it
	h.must(bob.client.TerminateRun(ctx, client.RunID{ID: "blocked-2"}, ""))
	for _, want := range [][2]string{
		{"blocked-1", "completed by token/oncall"}, {"waiting-1", "requested by token/oncall"}, {"waiting-2", "sent by token/writer"},
		{"waiting-3", "Paused by token/oncall"}, {"waiting-3", "Canceled by token/oncall"}, {"blocked-2", "terminated by token/oncall"},
	} {
		h.await("run?id="+want[0], want[1])
	}
	h.must(bob.client.DeleteRun(ctx, client.RunID{ID: "blocked-2"}))
	h.await("events?stream=edri/audit&actor=token/oncall&type=edri.control.deleted", `{"run":"blocked-2`)
}
