package recipes

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func recordFailures(ctx context.Context, c *client.Client) error {
	m, err := managers.New("failures", managers.Config{
		Subscription: event.Subscription{StreamPrefix: "run/", OrderingKey: event.OrderByStream},
	})
	if err != nil {
		return err
	}
	for _, typ := range workflows.RunEventTypes() {
		managers.Handle(m, typ, func(_ context.Context, e event.Event) (managers.Effects, error) {
			change, err := workflows.ParseRunEvent(e)
			if err != nil || change.Kind != workflows.KindFailed {
				return managers.Effects{}, err
			}
			return managers.Emit("failures", "run.failed", change.Run.ID), nil
		})
	}
	return m.Run(ctx, c)
}

// openEventsPage saves the files that docs/guides/workflows/run-events.md shows, and returns the page's commands.
// Every caller has the roles of anonymous, so it takes these away, and gives later commands an administrator's token.
func openEventsPage(t *testing.T) (r *Recipe, commands []string) {
	slow.Test(t)
	t.Parallel()
	must(t, build())
	r = prepare(t, programs)
	r.Export("EDRI_TOKEN=" + r.Run("edri tokens create operator"))
	r.Run(`env -u EDRI_TOKEN edri roles bind token/operator admin && edri roles unbind anonymous admin`)
	chapters, err := guide.Read(repository + "/docs/guides/workflows/run-events.md")
	must(t, err)
	for _, chapter := range chapters {
		for _, block := range chapter.Blocks {
			commands = append(commands, block.Commands()...)
			if block.Language != "go" && block.Language != "sh" {
				name := strings.Fields(block.Lines[0])[1]
				must(t, os.WriteFile(filepath.Join(r.dir, name), []byte(strings.Join(block.Lines, "\n")), 0o644))
			}
		}
	}
	return r, commands
}

// tokenWith applies a file of roles, and returns a token that has only the named role.
func tokenWith(r *Recipe, file, role string) string {
	token := r.Run("edri tokens create " + role)
	r.Run("edri roles apply " + file + " && edri roles bind token/" + role + " " + role)
	return token
}

func TestEachSDKHandlesRunEventsWithTheRoleOfThePage(t *testing.T) {
	r, _ := openEventsPage(t)
	r.installSDK(programs)
	token := tokenWith(r, "roles.yaml", "failures")
	l := newLives(t, r)
	var want []string
	failOne := func(id string) {
		l.start(id+"-paid", "pay")
		l.start(id, "fail")
		l.are(id, "failed")
		l.are(id+"-paid", "completed")
		l.handled("failures")
		want = append(want, id)
		var got []string
		for e, err := range l.Read(t.Context(), client.Query{Stream: "failures"}) {
			must(t, err)
			got = append(got, strings.Trim(string(e.Data), `"`))
		}
		equal(t, "failures", got, want)
	}
	for id, program := range map[string]string{"python": "python3 failures.py", "typescript": "node failures.ts"} {
		line := "EDRI_TOKEN=" + token + " " + program
		r.start(line)
		failOne(id)
		r.processes[line].kill()
	}

	c := connect(t, r, token)
	ctx, stop := context.WithCancel(t.Context())
	var handler sync.WaitGroup
	defer handler.Wait()
	defer stop()
	handler.Go(func() {
		if err := recordFailures(ctx, c); err != nil && ctx.Err() == nil {
			t.Error(err)
		}
	})
	failOne("go")
}

func TestRunEventsNeedThePermissionsOfThePage(t *testing.T) {
	r, commands := openEventsPage(t)
	token := tokenWith(r, "roles.yaml", "failures")
	subscribe := "EDRI_TOKEN=" + token + " edri subscriptions create failures --type edri.workflow.failed"
	denied := func(line string) {
		t.Helper()
		if out := r.Run("! " + line + " 2>&1"); !strings.Contains(out, "lacks the right") {
			t.Errorf("%s printed %q, want a missing permission", line, out)
		}
	}
	denied(subscribe)
	for _, narrower := range []string{`s/"\*"/checkout/`, `s/define, //`, `s,dead/failures\,,,`} {
		r.Run("sed '" + narrower + "' roles.yaml >narrower.yaml && edri roles apply narrower.yaml")
		denied(subscribe + " --stream-prefix run/ --source /edri/workflows/checkout")
	}

	r.Run(strings.Join(commands, " && "))
	r.Run(`echo 'roles: {team: [{may: [consume], subscriptions: [checkout-failures]}]}' >team.yaml`)
	token = tokenWith(r, "team.yaml", "team")
	l := newLives(t, r)
	l.start("foreign", "fail")
	l.are("foreign", "failed")
	r.start("python3 checkout.py")
	r.Run("until edri workflow start checkout --id own --input 700; do sleep 0.1; done")
	if out := r.Run("EDRI_TOKEN=" + token + " edri subscriptions consume checkout-failures --limit 1"); !strings.Contains(out, "run/own") {
		t.Errorf("the team got %q, want the failure of its own run", out)
	}
}

func TestASlowSubscriptionGetsTheEventsOfDeletedRunsOrListsTheirLoss(t *testing.T) {
	r, _ := openEventsPage(t)
	l := newLives(t, r)
	r.Run("edri subscriptions create slow --stream-prefix run/ --ordering-key stream --type " + strings.Join(workflows.RunEventTypes(), " --type "))
	l.start("kept", "wait")
	r.Run("edri workflow reset kept --revision 1 && edri workflow terminate kept")
	equal(t, "a purge of a known run", event.CodeOf(l.PurgeStream(t.Context(), "run/kept", 2)), event.CodeCheckFailed)
	l.start("erased", "fail")
	l.are("erased", "failed")
	for _, id := range []string{"kept", "erased"} {
		for _, run := range l.runs(id) {
			must(t, l.DeleteRun(t.Context(), run.RunID))
		}
	}
	_, err := l.PurgeStreams(t.Context(), "run/erased")
	must(t, err)

	equal(t, "deliveries", r.Run(`edri subscriptions consume slow --limit 4 | grep -o 'edri.workflow.[a-z]*' | cut -d. -f3 | xargs`),
		"started terminated reset terminated")
	var lost uint64
	for loss, err := range l.Losses(t.Context(), client.LossQuery{Name: "slow"}) {
		must(t, err)
		lost += loss.Events
	}
	equal(t, "lost events", lost, 2)
}
