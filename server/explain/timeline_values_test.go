package explain

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func liveBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The test is not parallel, because it counts the bytes of the whole process.
func TestATimelineDoesNotHoldTheValuesOfItsHistory(t *testing.T) {
	const events, size = 50, 200_000
	value := `"` + strings.Repeat("x", size) + `"`
	for kind, member := range map[string]string{
		workflows.KindStepCompleted: `"result":` + value,
		workflows.KindStepStarted:   `"input":` + value,
		workflows.KindStepFailed:    `"error":{"type":"bank","message":"no","details":` + value + `}`,
		workflows.KindSignal:        `"input":` + value,
		workflows.KindUpdate:        `"input":` + value,
	} {
		before := liveBytes()
		line := NewTimeline(client.Run{}, time.Now())
		for n := range events {
			data := fmt.Appendf(nil, `{"seq":%d,"name":"fetch",%s}`, n+1, member)
			line.Add(&event.Recorded{Type: workflows.HistoryPrefix + kind, Data: data, Revision: event.Revision(n + 1)})
		}
		if held := liveBytes() - before; held > events*size/10 || len(line.Items) != events {
			t.Errorf("%s: %d items hold %d bytes of a history of %d bytes", kind, len(line.Items), held, events*size)
		}
	}
}
