package console_test

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestDialogsListWhatARetryOrResetRepeats(t *testing.T) {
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
