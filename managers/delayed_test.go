package managers

import (
	"encoding/json"
	"slices"
	"testing"
	"time"
)

func TestDelayedEffectsGetTheirDefaults(t *testing.T) {
	o := origin{source: "/own", delivery: &Delivery{EventKey: "key"}}
	var ofHandler Effects
	ofHandler.EmitAt(time.Unix(1, 0), "s", "due", nil)
	ofHandler.EmitAt(time.Unix(1, 0), "s", "due", nil)
	ofHandler.Appends[1].Event.ID = "chosen"
	ofHandler.CancelLater("", "a")
	ofHandler.CancelLater("/other", "b")

	var ack workerAck
	if err := json.Unmarshal([]byte(`{"append":[{"cancel":{"id":"a"}},{"cancel":{"source":"/other","id":"b"}},
		{"delayMs":1,"event":{"type":"due"}},{"delayMs":1,"event":{"type":"due","id":"chosen"}}]}`), &ack); err != nil {
		t.Fatal(err)
	}
	ofProcess, err := ack.effects(o)
	if err != nil {
		t.Fatal(err)
	}
	o.delivery.ID = "cause"
	for _, e := range []Effects{ofHandler, ofProcess} {
		got, err := o.complete(e)
		if err != nil {
			t.Fatal(err)
		}
		if !got.Appends[0].GeneratedID || got.Appends[1].GeneratedID {
			t.Errorf("got %+v, want only the first id to count as generated", got.Appends)
		}
		if want := []DelayedID{{Source: "/own", ID: "a"}, {Source: "/other", ID: "b"}}; !slices.Equal(got.Cancels, want) {
			t.Errorf("got %v, want %v", got.Cancels, want)
		}
	}
}
