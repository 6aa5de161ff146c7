package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestARunOpensAtItsCauseAndMarksItsCompensations(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	call := func(ctx workflows.Context, name, failure string) error {
		_, err := workflows.NewStep(name, func(_ context.Context, failure string) (any, error) {
			if failure == "" {
				return nil, nil
			}
			return nil, workflows.Final(errors.New(failure))
		}).Do(ctx, failure)
		return err
	}
	order := workflows.Define("order", 1, func(ctx workflows.Context, fault string) (any, error) {
		_ = call(ctx, "greet", "no address") // the run continues without it
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return call(ctx, "refund", "the bank is closed") })
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := workflows.StartChildNamed[any](ctx, "order", "none", workflows.ChildOptions{ID: "undo-" + fault}).Get(ctx)
			return err
		})
		switch _ = call(ctx, "charge", ""); fault {
		case "step":
			return nil, call(ctx, "ship", "no carrier")
		case "replaced":
			return nil, fmt.Errorf("cannot deliver: %t", call(ctx, "ship", "no carrier") != nil)
		case "code":
			return nil, errors.New("out of stock")
		case "panic":
			panic("no such country")
		}
		return nil, nil
	})
	h.workOn(order)
	for fault, want := range map[string][]string{
		"step":     {"Step ship", "no carrier"},
		"replaced": {"Step ship", "no carrier"},
		"code":     {"The code of order", "out of stock"},
		"panic":    {"Pause: panic", "no such country", "run_cause_test.go"},
	} {
		_, err := order.Start(t.Context(), h.client, fault, workflows.StartOptions{ID: fault})
		h.must(err)
		if fault == "panic" {
			h.await("run?id="+fault, "code cannot continue")
		} else {
			h.await("run?id="+fault, "has ended with an error")
		}
		page := h.get("run?id=" + fault)
		chosen := reply{Status: page.Status, Body: regexp.MustCompile(`(?s)id="chosen".*?</section>`).FindString(page.Body)}
		h.expect(chosen, http.StatusOK, want...)
		if fault != "panic" {
			h.expect(page, http.StatusOK, "Compensations undo the work above child order undo-"+fault+" completed", "refund failed")
			if n := strings.Count(page.Body, `class="undo"`); n != 2 {
				t.Errorf("%s: %d rows are compensations, want 2", fault, n)
			}
		}
	}
	h.expect(h.get("run?id=step&item=5"), http.StatusOK, "Compensation refund")
}
