package workflows_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

var measureText = workflows.NewStep("measure", func(_ context.Context, text string) (string, error) {
	return strconv.Itoa(len(text)), nil
})

// typeOfError returns the type of a workflow's error; empty: there is none.
func typeOfError(err error) string {
	if e, ok := errors.AsType[*workflows.Error](err); ok {
		return e.Type
	}
	return ""
}

// measuring passes texts of these sizes to steps. After a signal, it returns their results or errors.
// A negative size stands for an input that an earlier release has refused.
func measuring(sizes ...int) workflows.Defined {
	return workflows.Define("measuring", 1, func(ctx workflows.Context, _ any) (string, error) {
		var results []string
		for _, size := range sizes {
			step := measureText
			if size < 0 {
				step = workflows.NewStep[string, string]("measure", nil)
			}
			result, err := step.Do(ctx, strings.Repeat("x", max(0, size)))
			results = append(results, result+typeOfError(err))
		}
		_, err := word.Receive(ctx)
		return strings.Join(results, " "), err
	})
}

func TestLargeInputsReplay(t *testing.T) {
	slow.Test(t)
	const large = 1_100_000
	for name, c := range map[string]struct {
		before, after []int
		want          string
		marked        bool
	}{
		"the largest input without a mark": {[]int{1_044_478}, []int{1_044_478}, "1044478", false},
		"the same code":                    {[]int{1, large, large}, []int{1, large, large}, "1 1100000 1100000", true},
		"a deploy shrinks an input":        {[]int{large, large}, []int{1, large}, "1100000 1100000", true},
		"a deploy enlarges an input":       {[]int{1, large}, []int{large, large}, "1 1100000", true},
		"an old run has caught the error":  {[]int{-1, 1}, []int{large, 1}, "edri.too_large 1", false},
		"above the limit":                  {[]int{64 << 20, 1}, []int{64 << 20, 1}, "edri.too_large 1", true},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.start("measuring", "r", nil)
				synctest.Wait()
				w.flows = []workflows.Defined{measuring(c.after...)}
				w.crash()
				if err := w.Signal("r", "word", ""); err != nil {
					w.Fatal(err)
				}
				got := completed[string](w, "r")
				if got != c.want || slices.Contains(w.kinds("r"), workflows.KindVersionMarked) != c.marked {
					w.Errorf("got %s with history %v, want %s", got, w.kinds("r"), c.want)
				}
			}, measuring(c.before...))
		})
	}
}
