package console_test

import (
	"context"
	"net/http"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func TestARunShowsRecordedAndChangedInputs(t *testing.T) {
	t.Parallel()
	h := open(t)
	wire := workflows.NewStep("wire", func(context.Context, string) (string, error) { return "booked", nil }, workflows.StepOptions{RecordInput: true})
	work := func(account string) (pay *workflows.Function[any, any], stop func()) {
		pay = workflows.Define("pay", 1, func(ctx workflows.Context, _ any) (any, error) {
			_, _ = wire.Do(ctx, account)
			return workflows.Signals[any](ctx, "go").Receive(ctx)
		})
		runner, err := workflows.NewRunner(workflows.Config{}, pay)
		h.must(err)
		ctx, cancel := context.WithCancel(t.Context())
		var worker sync.WaitGroup
		worker.Go(func() { _ = runner.Run(ctx, h.client) })
		t.Cleanup(worker.Wait)
		return pay, func() {
			cancel()
			worker.Wait()
		}
	}
	pay, stop := work("account-17")
	_, err := pay.Start(t.Context(), h.client, nil, workflows.StartOptions{ID: "p"})
	h.must(err)
	h.await("run?id=p&item=1", "booked")
	stop()

	work("account-18")
	h.must(h.client.SignalRun(t.Context(), client.RunID{ID: "p"}, workflows.Signal{Name: "go"}))
	h.await("run?id=p", "input changed")
	h.expect(h.get("run?id=p&item=1"), http.StatusOK, "account-17")
}
