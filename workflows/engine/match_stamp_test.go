package engine

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// The event reaches a run in its own commit, by a timer, and by the leader's search.
func TestAnAwaitedEventHasItsRevisionAndStamp(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, level := range []uint32{feature.AwaitedStamps - 1, feature.AwaitedStamps} {
		o := setupLookbackSceneAt(t, level)
		ids := []string{"o-1"}
		for i := range waits.MaxMatchedBytes>>19 + 2 {
			id := fmt.Sprint("waits-", i)
			ids = append(ids, id)
			o.begin(&edriv1.StartRun{Id: id, Type: "order"})
			o.mustStep(id, awaitRecord(1, "news", "", ""))
		}
		large := cloudEvent("large", "news", "", `"`+strings.Repeat("x", 1<<19)+`"`)
		large.Attributes["subject"] = eventAttribute("x")
		position := o.Must(appendEvent("s", large)).GetAppended().GetPosition()
		v := o.Core.View()
		read, err := v.Journal().Get(event.Position(position))
		v.Close()
		if err != nil {
			t.Fatal(err)
		}
		equal(t, "entries of the last run", o.run(ids[len(ids)-1]).Unread, 0)
		o.pass(time.Minute)
		o.ring()
		o.looks()

		var want run.EventReceived
		checked := []string{ids[1], ids[len(ids)-1]}
		if level >= feature.AwaitedStamps {
			want.Revision, want.Stamp = read.Revision, time.Unix(0, read.Stamp)
			checked = append(checked, ids[0]) // No leader searches at a lower level.
		}
		for _, id := range checked {
			var got run.EventReceived
			err := json.Unmarshal([]byte(strings.TrimPrefix(o.inbox(id), "1 event.received ")), &got)
			if err != nil || got.Revision != want.Revision || !got.Stamp.Equal(want.Stamp) {
				t.Errorf("level %d, run %s: got %d at %v, %v; want %d at %v", level, id, got.Revision, got.Stamp, err, want.Revision, want.Stamp)
			}
		}
	}
}
