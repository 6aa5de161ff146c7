package console_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestARunShowsTheOutputOfItsNewestAttempt(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	seen, see := context.WithCancel(t.Context())
	defer see()
	answer := workflows.NewStep("answer", func(ctx context.Context, _ any) (any, error) {
		if workflows.Attempt(ctx) > 1 {
			return nil, errors.Join(workflows.Output(ctx, "second <b>"), workflows.Output(ctx, "wording"))
		}
		_ = workflows.Output(ctx, "first wording")
		<-seen.Done()
		return nil, errors.New("the model hung up")
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond}})
	chat := workflows.Define("chat", 1, answer.Do)
	h.workOn(chat)
	run, err := chat.Start(t.Context(), h.client, nil, workflows.StartOptions{ID: "c"})
	h.must(err)
	h.await("run?id=c", "first wording")
	see()
	_, err = run.Result(t.Context())
	h.must(err)
	if body := h.get("run?id=c").Body; !strings.Contains(body, "<pre>second &lt;b&gt;wording</pre>") || strings.Contains(body, "first wording") {
		t.Errorf("want only the second attempt's output in:\n%s", body)
	}

	for verb, sees := range map[string]bool{"read": true, "control": false} {
		grant := client.Grant{May: []string{verb}, Names: map[string][]string{"workflows": {"chat"}}}
		h.must(h.client.SetRole(t.Context(), client.Role{Name: verb, Grants: []client.Grant{grant}}))
		page := h.as(verb).get("run?id=c")
		if got := strings.Contains(page.Body, "wording"); got != sees || page.Status != http.StatusOK {
			t.Errorf("%s on the workflow: status %d, shows the output: %v, want %v", verb, page.Status, got, sees)
		}
	}
}

func TestARunsOutputIsNotAmongYourEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("output/report", "report.made", `{"n":1}`) // the prefix is not reserved
	chat := workflows.Define("chat", 1, workflows.NewStep("answer", func(ctx context.Context, _ any) (any, error) {
		return nil, workflows.Output(ctx, "a word")
	}).Do)
	h.workOn(chat)
	run, err := chat.Start(t.Context(), h.client, nil, workflows.StartOptions{ID: "c"})
	h.must(err)
	_, err = run.Result(t.Context())
	h.must(err)
	const rows = `report\.made|output\.done`
	page := h.get("events")
	h.expect(page, http.StatusOK, "1 event")
	for _, r := range []reply{page, h.follow(page, "Download"), h.get(""), h.get("events?where=" + url.QueryEscape(`data.n = 1 or exists data.step`))} {
		h.expectRows(r, rows, "report.made")
		h.expectRows(r, `output\.part`, "")
	}
	h.expectRows(h.follow(page, "With edri's own"), rows, "output.done report.made")
	h.expectRows(h.get("events?stream=output/c"), rows, "output.done")
}
