package console_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestARunShowsRecordedAndChangedInputs(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	wire := workflows.NewStep("wire", func(context.Context, string) (string, error) { return "booked", nil }, workflows.StepOptions{RecordInput: true})
	work := func(account string) (pay *workflows.Function[any, any], stop func()) {
		pay = workflows.Define("pay", 1, func(ctx workflows.Context, _ any) (any, error) {
			_, _ = wire.Do(ctx, account)
			return workflows.Signals[any](ctx, "go").Receive(ctx)
		})
		return pay, h.workOn(pay)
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

func TestARecordedInputSharesTheRightsAndTheEndOfItsHistory(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const secret = "account-17"
	h := open(t)
	wire := workflows.NewStep("wire", func(context.Context, string) (any, error) { return nil, nil })
	pay := workflows.Define("pay", 1, func(ctx workflows.Context, _ any) (any, error) {
		return wire.Do(ctx, secret)
	}, workflows.Options{RecordInputs: true})
	stop := h.workOn(pay)
	_, err := pay.Start(t.Context(), h.client, nil, workflows.StartOptions{ID: "p"})
	h.must(err)
	_, err = h.client.WaitRun(t.Context(), client.RunID{ID: "p"})
	h.must(err)
	stop()

	others := client.Grant{May: []string{"read"}, Names: map[string][]string{"workflows": {"ship"}}}
	h.must(h.client.SetRole(t.Context(), client.Role{Name: "shipping", Grants: []client.Grant{others}}))
	for role, want := range map[string]bool{"shipping": false, "operator": false, "reader": true} {
		if got := strings.Contains(h.as(role).get("run?id=p&item=1").Body, secret); got != want {
			t.Errorf("role %s sees the input: %v, want %v", role, got, want)
		}
	}

	h.must(h.client.DeleteRun(t.Context(), client.RunID{ID: "p"}))
	_, err = h.client.PurgeStreams(t.Context(), workflows.HistoryStream("p"))
	h.must(err)
	for e, err := range h.client.Read(t.Context(), client.Query{}) {
		h.must(err)
		if strings.Contains(string(e.Data), secret) {
			t.Errorf("event %d of type %s still has the input", e.Position, e.Type)
		}
	}
}

// workOn runs a worker until stop or the test's end.
func (h *harness) workOn(code workflows.Defined) (stop func()) {
	runner, err := workflows.NewRunner(workflows.Config{}, code)
	h.must(err)
	ctx, cancel := context.WithCancel(h.t.Context())
	var worker sync.WaitGroup
	c := h.client
	worker.Go(func() { _ = runner.Run(ctx, c) })
	h.t.Cleanup(worker.Wait)
	return func() {
		cancel()
		worker.Wait()
	}
}
