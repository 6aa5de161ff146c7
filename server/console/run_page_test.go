package console_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/console/consoletest"
	"github.com/edri-io/edri/workflows"
)

// checkRunMenus needs the scene.
func checkRunMenus(h *harness) {
	menus := regexp.MustCompile(`(?s)<details class="menu">.*?</details>`)
	for id, want := range map[string]string{
		"blocked-1": "run.retry", "failed-1": "run.retry", "retrying-1": "run.retry-now", "panicked": "runs.resume", "waiting-1": "run.signal",
	} {
		page := h.get("run?id=" + id).Body
		outside := buttonPattern.FindAllStringSubmatch(menus.ReplaceAllString(page, ""), -1)
		if len(outside) != 1 || outside[0][1] != want || !strings.Contains(outside[0][3], "main") {
			h.t.Errorf("%s has the buttons %q, want only %s", id, outside, want)
		}
		for _, button := range buttonPattern.FindAllStringSubmatch(page, -1) {
			destroys := button[1] == "runs.cancel" || button[1] == "runs.terminate" || button[1] == "run.reset"
			if strings.Contains(button[3], "danger") != destroys {
				h.t.Errorf("%s has the button %s", id, button[0])
			}
		}
	}
}

func TestARunShowsItsQueueItsTrueEffectIDAndWhoRetriedIt(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	oncall := h.as("oncall")
	h.must(h.client.SetQueue(t.Context(), "bank", workflows.Limits{AtOnce: 1}))
	h.must(h.client.PauseQueue(t.Context(), "bank"))
	var effectID atomic.Value
	charge := workflows.NewStep("charge", func(ctx context.Context, _ any) (any, error) {
		effectID.Store(workflows.EffectID(ctx))
		return nil, workflows.Final(errors.New("declined"))
	}, workflows.StepOptions{Queue: workflows.NewQueue("bank", workflows.Limits{AtOnce: 1})})
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)},
		workflows.Define("pay", 1, func(ctx workflows.Context, _ any) (any, error) { return charge.Do(ctx, nil) }),
		workflows.Define("audit", 1, func(workflows.Context, any) (any, error) { return nil, nil }))
	h.must(err)
	var worker sync.WaitGroup
	t.Cleanup(worker.Wait)
	worker.Go(func() { _ = runner.Run(t.Context(), h.client) }) // ends with the test
	h.expect(h.await("workers", "pay v1"), http.StatusOK, "audit v1", "go "+release.Version)
	h.must(h.client.SetRole(t.Context(), client.Role{Name: "team", Grants: []client.Grant{{May: []string{"read"}, Names: map[string][]string{"workflows": {"pay"}}}}}))
	h.expectRows(h.as("team").await("workers", "pay v1"), `\w+ v1`, "pay v1")
	h.expect(h.do("runs.start", "type", "pay", "id", "o-1"), http.StatusOK)
	h.expectRows(h.follow(h.await("queue?name=bank", "Show waiting runs"), "Show waiting runs"), `o-\d`, "o-1")
	h.must(h.client.ResumeQueue(t.Context(), "bank"))
	consoletest.Await(t, "the run fails", func() bool { return h.run("o-1").Status == workflows.Failed })
	shownID := fmt.Sprint("Effect id ", effectID.Load(), " ")
	h.expect(h.get("run?id=o-1"), http.StatusOK, shownID)

	oncall.expect(oncall.do("run.retry", "run", fmt.Sprint("o-1/", h.run("o-1").Number)), http.StatusOK)
	page := h.await("run?id=o-1", "Retried by token/oncall at")
	h.expectRows(h.get("runs"), `failed, retried`, "failed, retried")
	h.expectRows(page, `from run|at event|Effect id`, "")
	h.expect(h.follow(page, "The earlier run"), http.StatusOK, "This run was started again", shownID)
}
