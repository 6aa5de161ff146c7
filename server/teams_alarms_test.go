package server

import (
	"context"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func (g *gate) alarmsFor(c *client.Client) string {
	return strings.Join(must[client.Status](g.T)(c.Status(g.ctx)).Alarms, "\n")
}

func TestWorkThatAMissingPermissionBlocksSaysSo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.role("team", "define workflows unworked", "define,work workflows parent,writer", "start workflows parent", "define schedules nightly",
		"consume subscriptions handled")
	g.role("former", "define,work workflows revoked")
	team := g.as("team")

	for _, name := range []string{"undefined", "unworked"} {
		flow := workflows.Define(name, 1, speak.Do)
		g.startFlow(flow, name, "")
		g.workAs("team", flow)
	}

	revoked := workflows.Define("revoked", 1, speak.Do)
	g.workAs("former", revoked)
	must[string](t)(g.startFlow(revoked, "revoked", "").Result(g.ctx))
	g.fine(g.admin.UnbindRole(g.ctx, "token/former", "former"))
	g.startFlow(revoked, "revoked", "")

	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) { return revoked.RunChild(ctx, in) })
	writer := workflows.Define("writer", 1, workflows.NewStep("write", func(ctx context.Context, _ string) (string, error) {
		workflows.Effects(ctx).Emit("ledger", "written", 1)
		return "", nil
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Hour}}).Do)
	g.workAs("team", parent, writer)
	g.startFlow(parent, "parent", "")
	g.startFlow(writer, "writer", "")

	for _, name := range []string{"idle", "mail"} {
		g.subscribe(access.Admin, event.Subscription{Name: name, StreamPrefix: name + "/"})
		g.ask("team", "Subscriptions/Fetch", `{"subscription":"`+name+`"}`)
	}
	g.subscribe(access.Admin, event.Subscription{Name: "handled", StreamPrefix: "mail/"})
	g.background(func(ctx context.Context) error {
		return team.Consume(ctx, "handled", managers.Consumer{Handle: func(context.Context, managers.Delivery) (s managers.Settlement) {
			s.Effects.Appends = []managers.Append{{Stream: "sent", Expected: event.ExpectAny, Event: event.Event{ID: "1", Source: "/mail", Type: "sent"}}}
			return s
		}})
	})
	g.put("mail/1", "mail.wanted", "1")

	start := client.ScheduleAction{Start: &workflows.Start{Type: "parent", ID: "unworked"}}
	must[client.Schedule](t)(team.CreateSchedule(g.ctx, "nightly", client.ScheduleSpec{Every: 24 * time.Hour, Action: start}))
	must[client.Fired](t)(g.admin.Trigger(g.ctx, "nightly"))

	causes := map[string]string{ // by the console's page
		"run?id=undefined":          `token/team lacks the right .may: .define., workflows: \S+undefined`,
		"run?id=unworked":           `token/team lacks the right .may: .work., workflows: \S+unworked`,
		"run?id=revoked":            `token/former lacks the right .may: .work., workflows: \S+revoked`,
		"run?id=parent":             `token/team lacks the right .may: .start., workflows: \S+revoked`,
		"run?id=writer":             `token/team lacks the right .may: .append., streams: \S+ledger`,
		"subscription?name=mail":    `token/team lacks the right .may: .consume., subscriptions: \S+mail`,
		"subscription?name=handled": `token/team lacks the right .may: .append., streams: \S+sent`,
		"schedule?name=nightly":     `nightly is blocked by a missing permission.*another workflow`,
	}
	for _, cause := range causes {
		await(g.ctx, t, cause, func() bool { return regexp.MustCompile(cause).MatchString(g.alarmsFor(g.admin)) })
	}
	g.bind(access.Operator, access.Operator)
	if alarms := g.alarmsFor(g.as(access.Operator)); strings.Contains(alarms, "token/") || strings.Contains(alarms, "idle") ||
		strings.Count(alarms, "missing permission")-strings.Count(alarms, "may be blocked") != len(causes) {
		t.Errorf("an operator sees:\n%s", alarms)
	}
	g.fine(g.admin.BindRole(g.ctx, access.Anonymous, access.Reader)) // so that the console needs no login
	pages := g.withConsole(http.NotFoundHandler())
	for path, cause := range causes {
		page := httptest.NewRecorder()
		pages.ServeHTTP(page, httptest.NewRequestWithContext(g.ctx, http.MethodGet, "/console/"+path, nil))
		if !regexp.MustCompile(cause).Match(page.Body.Bytes()) {
			t.Errorf("the page %s does not match %s:\n%s", path, cause, page.Body)
		}
	}

	g.fine(g.admin.BindRole(g.ctx, "token/team", access.Worker), g.admin.DeleteSchedule(g.ctx, "nightly"),
		g.admin.ResumeRun(g.ctx, client.RunID{ID: "parent"}, ""), g.admin.RetryStep(g.ctx, client.RunID{ID: "writer"}, 0))
	g.workAs("team", workflows.Define("undefined", 1, speak.Do))
	g.workAs("team", revoked) // another principal takes the place of the refused worker
	// The former worker still has no role, so any unserved work may be its work.
	guesses := regexp.MustCompile(`.* may be blocked .*\n?`)
	g.shows("", func() (string, error) { return guesses.ReplaceAllString(g.alarmsFor(g.admin), ""), nil })
}

func TestWorkOfAProgramWithoutARoleOrValidTokenSaysSo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const cause = "a program without a role or a valid credential was refused"
	for _, as := range []string{"nobody", "expired"} {
		t.Run(as, func(t *testing.T) {
			t.Parallel()
			g := newGate(t)
			g.bind("nobody", access.Worker)
			g.fine(g.admin.UnbindRole(g.ctx, "token/nobody", access.Worker))
			g.tokens["expired"] = "expired"
			flow := workflows.Define("order", 1, speak.Do)
			g.startFlow(flow, "order", "")
			for _, name := range []string{"idle", "mail"} {
				g.subscribe(access.Admin, event.Subscription{Name: name, StreamPrefix: name + "/"})
			}
			g.put("mail/1", "mail.wanted", "1")
			serveAs := func(name string) {
				g.workAs(name, flow)
				c := g.as(name)
				g.background(func(ctx context.Context) error {
					_ = c.Consume(ctx, "mail", managers.Consumer{Handle: func(context.Context, managers.Delivery) (s managers.Settlement) { return s }})
					return nil
				})
			}
			serveAs(as)
			await(g.ctx, t, cause, func() bool { return strings.Count(g.alarmsFor(g.admin), cause) == 2 })
			g.fine(g.admin.BindRole(g.ctx, access.Anonymous, access.Reader)) // so that the console needs no login
			pages := g.withConsole(http.NotFoundHandler())
			for path, want := range map[string]bool{"run?id=order": true, "subscription?name=mail": true, "subscription?name=idle": false} {
				page := httptest.NewRecorder()
				pages.ServeHTTP(page, httptest.NewRequestWithContext(g.ctx, http.MethodGet, "/console/"+path, nil))
				if strings.Contains(page.Body.String(), cause) != want {
					t.Errorf("the page %s is:\n%s", path, page.Body)
				}
			}
			serveAs(access.Admin)
			g.shows("", func() (string, error) { return g.alarmsFor(g.admin), nil })
		})
	}
}

// The SDKs for Python and TypeScript read a subscription before they consume it.
func TestAConsumerThatMayNotEvenReadItsSubscriptionCausesAnAlarm(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.subscribe(access.Admin, event.Subscription{Name: "mail", Stream: "letters"})
	g.put("letters", "mail.wanted", "1")
	g.tokens["expired"] = "expired"
	g.ask("expired", "Subscriptions/Get", `{"name":"mail"}`)
	g.awaitAlarm(`subscription "mail" may be blocked`)
}

func TestRefusedEffectsOfAFetchedEventAreAnAlarmUntilItIsSettled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.role("team", "consume subscriptions mail")
	g.subscribe(access.Admin, event.Subscription{Name: "mail", Stream: "letters"})
	g.put("letters", "mail.wanted", "1")
	fetched := g.must("team", "Subscriptions/Fetch", `{"subscription":"mail","wait":20e9}`)
	delivery := regexp.MustCompile(`"(position|token)": ?"[^"]+"`).FindAllString(fetched, -1)
	settle := `{"settle":{"subscription":"mail",` + strings.Join(delivery, ",") + `}}`
	effect := `{"append":{"stream":"sent","event":{"id":"1","source":"/mail","type":"sent","specVersion":"1.0"}}}`
	g.wantAnswer("with the effect", g.do("team", settle, effect), "lacks the right")
	g.awaitAlarm(`effects were refused; token/team lacks the right {may: [append], streams: ["sent"]}`)
	g.wantAnswer("without the effect", g.do("team", settle), "settled")
	g.awaitAlarm("")
}

func TestATeamSeesOnlyTheAlarmsOfItsOwnObjects(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.role("watcher", "read cluster status", "read links billing.*")
	g.role("consumer", "read cluster status", "consume subscriptions billing.*")
	g.bind(access.Operator, access.Operator)
	for _, team := range []string{"billing", "shipping"} {
		for _, object := range []core.Object{core.Links, core.Subscriptions} {
			name := team + "." + string(object)
			g.node.PrivateAlarm(name, core.PrivateAlarm{Text: name + " in full", Public: name, Object: object, Name: name})
		}
	}
	for role, want := range map[string]string{
		"watcher":       "billing.links in full",
		"consumer":      "billing.subscriptions",
		access.Operator: "billing.links\nbilling.subscriptions\nshipping.links\nshipping.subscriptions",
	} {
		if got := strings.Join(regexp.MustCompile(`(?m)^(billing|shipping).*`).FindAllString(g.alarmsFor(g.as(role)), -1), "\n"); got != want {
			t.Errorf("%s sees %q, want %q", role, got, want)
		}
	}
}
