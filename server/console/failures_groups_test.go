package console_test

import (
	"context"
	"fmt"
	"regexp"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestFailuresAreGroupedByCauseAndOnlyUnresolvedOnesAreRed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.payWith(4, func(_ context.Context, i int) (int, error) {
		text := fmt.Sprintf("status %d for order %d", []int{503, 503, 503, 402}[i], i)
		return 0, workflows.Final(workflows.NewError("bank", text, nil))
	})
	for _, text := range []string{"3 bank: status 503", "1 bank: status 402", "503 for order 0", "503 for order 1", "503 for order 2"} {
		h.await("failures", text)
	}
	h.must(h.client.DismissRun(t.Context(), client.RunID{ID: "order-3"}, ""))
	h.await("runs", "3 unresolved")
	red := regexp.MustCompile(`class="bad" id="count-[^>]*><b>(\d+)`)
	for path, want := range map[string]string{"runs": "3", "runs?type=pay&status=unresolved": "3", "runs?filter=id+%3D+%22order-1%22": "1"} {
		if got := red.FindAllStringSubmatch(h.get(path).Body, -1); len(got) != 1 || got[0][1] != want {
			t.Errorf("%s: the red numbers are %q, want %s", path, got, want)
		}
	}
}
