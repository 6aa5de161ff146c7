package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

func TestDialogsListWhatARetryOrResetRepeats(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	wire := workflows.NewStep("wire", func(ctx context.Context, _ string) (string, error) {
		<-ctx.Done()
		return "", ctx.Err()
	}, workflows.StepOptions{StartToClose: time.Millisecond, Retry: workflows.Retry{Attempts: 1}})
	pay := workflows.Define("pay", 1, wire.Do)
	runner, err := workflows.NewRunner(workflows.Config{}, pay)
	h.must(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), h.client) })
	t.Cleanup(worker.Wait)
	_, err = pay.Start(t.Context(), h.client, "", workflows.StartOptions{ID: "p"})
	h.must(err)
	h.await("run?id=p", "Retry the failed steps")

	run := fmt.Sprint("p/", h.run("p").Number)
	h.expect(h.get("do/run.reset?revision=1&run="+run), http.StatusOK, "It repeats:", "step wire, which had ended", "new effect ids")
	h.expect(h.get("do/run.retry?run="+run), http.StatusOK, "may have taken effect", "Run p#1 again")
	if r := h.do("run.retry", "run", run); r.Status == http.StatusOK {
		t.Errorf("a retry without a decision: %s", r.Text())
	}
	h.expect(h.do("run.retry", "run", run, "result:p#1", `"by phone"`), http.StatusOK)
	h.await("run?id=p", "by phone")
}

func TestADialogConfirmsTheRetryOfAChildThatCleanedUp(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	mail := workflows.NewStep("mail", func(context.Context, string) (string, error) { return "", errors.New("no mail") },
		workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	tidy := workflows.NewStep("tidy", func(context.Context, string) (string, error) { return "", nil })
	letter := workflows.Define("letter", 1, func(ctx workflows.Context, _ string) (string, error) {
		workflows.NextEvent(ctx, workflows.Match{Type: "paid"})
		_, err := mail.Do(ctx, "")
		_, _ = tidy.Do(ctx, "")
		return "", err
	})
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ string) (string, error) {
		_, _ = letter.RunChild(ctx, "", workflows.ChildOptions{ID: "c"})
		return "", workflows.Sleep(ctx, time.Hour)
	})
	runner, err := workflows.NewRunner(workflows.Config{}, order, letter)
	h.must(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), h.client) })
	t.Cleanup(worker.Wait)
	_, err = order.Start(t.Context(), h.client, "", workflows.StartOptions{ID: "o"})
	h.must(err)
	h.await("run?id=c", "Retry the failed steps")

	run := fmt.Sprint("c/", h.run("c").Number)
	h.expect(h.await("do/run.retry?run="+run, "if step tidy undid work"), http.StatusOK, "has gone on after the failure", "has stood still since the failure")
	if r := h.do("run.retry", "run", run, "accept:undone", "on"); r.Status == http.StatusOK {
		t.Errorf("a retry with half a decision: %s", r.Text())
	}
	h.expect(h.do("run.retry", "run", run, "accept:undone", "on", "accept:replaced", "on", "accept:repeat", "on"), http.StatusOK)
}

// failAndDeploy lets the run "o" fail, and then changes the input of its failed step.
func (h *harness) failAndDeploy() {
	var amount atomic.Int64
	charge := workflows.NewStep("charge", func(_ context.Context, n int64) (string, error) {
		if n == 0 {
			return "", errors.New("the bank is down")
		}
		return "paid today", nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Initial: time.Millisecond}})
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ string) (string, error) { return charge.Do(ctx, amount.Load()) })
	runner, err := workflows.NewRunner(workflows.Config{}, order)
	h.must(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(h.t.Context(), h.client) })
	h.t.Cleanup(worker.Wait)
	_, err = order.Start(h.t.Context(), h.client, "", workflows.StartOptions{ID: "o"})
	h.must(err)
	h.await("run?id=o", "Retry the failed steps")
	amount.Store(7) // as after a deploy
}

func TestTheConsoleOffersTheAnswerThatARetryNeeds(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.failAndDeploy()
	h.await("failures", "1 unresolved")
	run := fmt.Sprint("o/", h.run("o").Number)
	const same = "It is the same work"
	h.expect(h.get("run?id=o"), http.StatusOK, "A deploy has changed", same)
	h.expect(h.get("do/run.retry?run="+run), http.StatusOK, "would be paused", same)
	h.expect(h.get("do/runs.retry?type=order&group=all"), http.StatusOK, "would pause them", same)
	h.expect(h.do("runs.answer", "type", "order", "same-work", "charge"), http.StatusOK, "edri workflow answer order --same-work charge")
	h.expect(h.do("run.retry", "run", run), http.StatusOK)
	h.await("run?id=o", "paid today")
}

func TestTheDialogOfAResetShowsItsWarnings(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	letter := workflows.Define("letter", 1, func(workflows.Context, string) (string, error) { return "posted today", nil })
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ string) (string, error) {
		return letter.RunChild(ctx, "", workflows.ChildOptions{ID: "c"})
	})
	runner, err := workflows.NewRunner(workflows.Config{}, order, letter)
	h.must(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), h.client) })
	t.Cleanup(worker.Wait)
	_, err = order.Start(t.Context(), h.client, "", workflows.StartOptions{ID: "o"})
	h.must(err)
	h.await("run?id=o", "posted today")

	h.expect(h.get(fmt.Sprint("do/run.reset?revision=1&run=c/", h.run("c").Number)), http.StatusOK, "keeps its first result")
}

func TestRetryAllSaysWhyItSkipsRunsAndOffersToAcceptThat(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	charge := workflows.NewStep("charge", func(context.Context, string) (string, error) { return "", nil })
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ string) (string, error) {
		_, _ = charge.Do(ctx, "")
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return workflows.Sleep(ctx, time.Millisecond) })
		return "", errors.New("sold out")
	})
	runner, err := workflows.NewRunner(workflows.Config{}, order)
	h.must(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), h.client) })
	t.Cleanup(worker.Wait)
	for _, id := range []string{"a", "b"} {
		_, err = order.Start(t.Context(), h.client, "", workflows.StartOptions{ID: id})
		h.must(err)
	}
	h.await("failures", "2 unresolved")

	const why = "the step charge would run again with a new idempotency key"
	a, b := fmt.Sprint("a/", h.run("a").Number), fmt.Sprint("b/", h.run("b").Number)
	h.expect(h.get("do/run.retry?run="+a), http.StatusOK, "Accept this risk", why)
	h.expect(h.do("runs.retry", "run", a, "run", b), http.StatusOK, "Skipped 2 runs", why)
	h.expect(h.do("runs.retry", "type", "order", "group", "all"), http.StatusOK)
	h.expect(h.await("failures", why), http.StatusOK, "2 runs were skipped for the risk repeat", "Accept and retry")
	h.expect(h.get("do/runs.retry?type=order&group=all"), http.StatusOK, "Accept this risk", why)
	h.expect(h.do("runs.retry", "type", "order", "group", "all", "accept:repeat", "on"), http.StatusOK)
	h.await("failures", "Retried 2 runs")
}

func TestARefundedRunOffersToStartOverAndRepeatsNoRefund(t *testing.T) {
	t.Parallel()
	h := open(t)
	run := consoletest.OpenShop(t, h.client).Order("ship", 1)[0]
	h.expect(h.get("run?id="+run.ID), http.StatusOK, "Start over")
	dialog := h.get(fmt.Sprintf("do/run.retry?run=%s/%d", run.ID, run.Number))
	h.expect(dialog, http.StatusOK, "Start over: order-1", "step charge, which had ended", "the steps charge, ship would")
	if strings.Contains(dialog.Text(), "refund") {
		t.Errorf("the dialog names the refund: %s", dialog.Text())
	}
}
