package nodes_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// The large inputs are a small part of the events, so only their bytes can make a segment due.
func TestDeletedRunsFreeEveryDiskAfterTheLeaderIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3, "--segment-bytes", "2MiB")
	ctx := harness.Within(t, 2*time.Minute)
	api := harness.Connect(t, c.URLs()...)
	harness.Must(t, api.Define(ctx, workflows.Definition{Name: "scan", Version: 1}))
	const runs, size, notes = 80, 100_000, 10
	random, document := rand.NewChaCha8([32]byte{}), make([]byte, size)
	for i := range runs {
		_, _ = random.Read(document)
		input, err := json.Marshal(document)
		harness.Must(t, err)
		run, _, err := api.StartRun(ctx, workflows.Start{Type: "scan", ID: fmt.Sprint("s-", i), Input: input})
		harness.Must(t, err)
		harness.Must(t, api.TerminateRun(ctx, run, ""))
		for j := range notes {
			_, err = api.Append(ctx, "notes", event.ExpectAny, event.Event{ID: fmt.Sprint(i, "/", j), Source: "test", Type: "note"})
			harness.Must(t, err)
		}
	}
	for i := 1; i < runs; i++ {
		harness.Must(t, api.DeleteRun(ctx, client.RunID{ID: fmt.Sprint("s-", i)}))
	}
	leader := harness.Leader(t, c)
	harness.Must(t, leader.Kill())
	count := func(prefix string) (n int) {
		for _, err := range api.Read(ctx, client.Query{StreamPrefix: prefix}) {
			if err != nil {
				return -1
			}
			n++
		}
		return n
	}
	harness.WaitUntil(t, ctx, func() bool { return count("run/") == 2 && count("run/s-0") == 2 && count("notes") == runs*notes })
	harness.Must(t, leader.Start())
	for _, n := range c.Nodes() {
		harness.WaitUntil(t, ctx, func() bool {
			files, sealed := filesLike(t, n.DataDir, "*.seg"), int64(0)
			for _, file := range files[:max(len(files), 1)-1] {
				info, err := os.Stat(file)
				harness.Must(t, err)
				sealed += info.Size()
			}
			return len(files) > 4 && sealed < runs*size/3
		})
	}
}
