package compat_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// orderEvent is one stage of an order. Each stage has a stream of its own.
type orderEvent struct{ stream, order string }

// acknowledgedStreams has the streams whose events are committed when a client reports that its order has finished:
// the client's own append, and the effects of the workflow's two steps.
var acknowledgedStreams = []string{"load/placed", "load/charged", "load/shipped"}

// handledStream gets the effect of the order's handler, for which the client does not wait.
const handledStream = "load/handled"

// orderEvents says how often each event is stored.
type orderEvents map[orderEvent]int

// parseOrderEvents reads the output of edri events query -o jsonl.
func parseOrderEvents(t *testing.T, lines string) orderEvents {
	t.Helper()
	stored := orderEvents{}
	for line := range strings.Lines(lines) {
		var e struct {
			Stream string `json:"edristream"`
			Data   struct{ ID string }
		}
		harness.Must(t, json.Unmarshal([]byte(line), &e))
		stored[orderEvent{e.Stream, e.Data.ID}]++
	}
	return stored
}

// compare names the lost and the doubled events, and counts the finished orders whose handler has not yet committed.
func (stored orderEvents) compare(finished []string) (wrong []string, unhandled int) {
	for e, count := range stored {
		if count > 1 {
			wrong = append(wrong, fmt.Sprintf("%s is %d times in %s", e.order, count, e.stream))
		}
	}
	for _, order := range finished {
		for _, stream := range acknowledgedStreams {
			if stored[orderEvent{stream, order}] == 0 {
				wrong = append(wrong, order+" is missing in "+stream)
			}
		}
		if stored[orderEvent{handledStream, order}] == 0 {
			unhandled++
		}
	}
	slices.Sort(wrong)
	return wrong, unhandled
}

func TestTheCountFindsLostAndDoubledEvents(t *testing.T) {
	t.Parallel()
	var lines strings.Builder
	for order, stages := range map[string]string{
		"whole":      "placed charged shipped handled",
		"lost":       "charged shipped",
		"doubled":    "placed charged charged shipped handled",
		"unfinished": "placed",
	} {
		for stage := range strings.FieldsSeq(stages) {
			fmt.Fprintf(&lines, `{"edristream":"load/%s","data":{"id":%q}}`+"\n", stage, order)
		}
	}
	wrong, unhandled := parseOrderEvents(t, lines.String()).compare([]string{"whole", "lost", "doubled"})
	want := []string{"doubled is 2 times in load/charged", "lost is missing in load/placed"}
	if !slices.Equal(wrong, want) || unhandled != 1 {
		t.Errorf("got %q and %d unhandled orders, want %q and 1", wrong, unhandled, want)
	}
}
