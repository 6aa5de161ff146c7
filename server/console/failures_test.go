package console_test

import (
	"context"
	"fmt"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// payWith runs a worker of the workflow pay, which has one step, and starts the runs order-0 and so on.
func (h *harness) payWith(runs int, charge func(context.Context, int) (int, error)) {
	pay := workflows.Define("pay", 1, workflows.NewStep("charge", charge, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Hour, Max: time.Hour}}).Do)
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, pay)
	h.must(err)
	var worker, starts sync.WaitGroup
	worker.Go(func() { _ = runner.Run(h.t.Context(), h.client) })
	h.t.Cleanup(worker.Wait)
	for i := range runs {
		starts.Go(func() {
			if _, err := pay.Start(h.t.Context(), h.client, i, workflows.StartOptions{ID: fmt.Sprint("order-", i)}); err != nil {
				h.t.Error(err)
			}
		})
	}
	starts.Wait()
}

// pressOn opens the dialog of an action's first button on a page, and confirms it.
func (h *harness) pressOn(path, action, title string) {
	h.t.Helper()
	for _, m := range buttonPattern.FindAllStringSubmatch(h.get(path).Body, -1) {
		if m[1] != action {
			continue
		}
		form, err := url.ParseQuery(html.UnescapeString(m[2]))
		h.must(err)
		h.expect(h.send(http.MethodPost, "ask/"+action, form), http.StatusOK, title)
		form.Set("once", title)
		h.expect(h.send(http.MethodPost, "do/"+action, form), http.StatusOK)
		return
	}
	h.t.Fatalf("the page does not offer %s", action)
}

func TestAnIncidentIsSeenAndRepaired(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	oncall, operator := h.as("oncall"), h.token("operator")
	var mended atomic.Bool
	h.payWith(230, func(_ context.Context, i int) (int, error) {
		if mended.Load() && i >= 14 {
			return i, nil
		}
		return 0, workflows.Final(workflows.NewError("bank", fmt.Sprint("no answer for order ", i), nil))
	})
	oncall.await("failures", "230 bank: no answer")
	oncall.await("", "runs have failed")
	if f, err := h.connect(operator).Failures(t.Context(), ""); err != nil || len(f.Groups)+len(f.Counts) > 0 {
		t.Errorf("a role that reads no workflows gets %+v, %v", f, err)
	}

	mended.Store(true)
	oncall.pressOn("failures", "runs.retry", "230 runs of pay")
	h.await("failures", "Retried 230 runs. pay · by token/oncall") // at another console
	h.await("failures", "Failed runs 14 unresolved")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, h.node+"/metrics", nil)
	h.must(err)
	request.Header.Set("Authorization", "Bearer "+operator)
	response, err := http.DefaultClient.Do(request)
	h.must(err)
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	h.must(err)
	for _, line := range []string{"edri_workflow_unresolved_failures 14\n", "edri_workflow_runs_failed_total 244\n"} {
		if !strings.Contains(string(metrics), line) {
			t.Errorf("the metrics lack %q", line)
		}
	}

	oncall.pressOn("run?id=order-13", "runs.dismiss", "order-13")
	if page := oncall.get("run?id=order-13"); strings.Contains(page.Body, "runs.dismiss") {
		t.Error("the page of a dismissed run offers to dismiss it")
	}
	h.expectRows(h.get("runs?filter=order-13"), `failed, dismissed`, "failed, dismissed")
	oncall.pressOn("failures", "runs.dismiss", "13 runs of pay")
	h.await("failures", "Nothing fails")
	h.await("run?id=order-0", "Dismissed by token/oncall")
}

func findPostcode(context.Context, int) (int, error) { panic("no postcode") }

func TestAFailingStepIsInTheStoryAndShowsItsStack(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.payWith(1, findPostcode)
	h.await("run?id=order-0", "Error edri.panic: no postcode Stack github.com/edri-io/edri/server/console_test.findPostcode")
	h.await(fmt.Sprint("event?position=", h.run("order-0").History[0].Since), "step charge retrying after 1 attempt: edri.panic: no postcode")
}

func TestAGoErrorWithoutATypeShowsOnlyItsMessage(t *testing.T) {
	t.Parallel()
	h := open(t)
	h.payWith(1, func(context.Context, int) (int, error) { return 0, fmt.Errorf("charge: %w", workflows.Final(io.EOF)) })
	h.await("run?id=order-0", "The run has ended with an error. charge: EOF")
	h.await("failures", "charge: EOF")
	h.await("runs", "charge: EOF")
}

// tracedError prints a stack with %+v.
type tracedError struct{ error }

func (e tracedError) Format(s fmt.State, _ rune) {
	fmt.Fprint(s, e.Error())
	if s.Flag('+') {
		fmt.Fprint(s, "\nmain.callBank\n\t/srv/bank.go:12")
	}
}

func TestAStepShowsTheStackThatItsErrorCarries(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.payWith(1, func(context.Context, int) (int, error) {
		return 0, workflows.Final(fmt.Errorf("charge: %w", tracedError{io.EOF}))
	})
	h.await("run?id=order-0", "Stack main.callBank /srv/bank.go:12")
}
