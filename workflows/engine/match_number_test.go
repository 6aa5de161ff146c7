package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

func TestPlainNumbers(t *testing.T) {
	t.Parallel()
	for number, want := range map[string]string{
		"4700": "4700", "4700.0": "4700", "4.7E+3": "4700", "-19.90": "-19.9", "1e-07": "0.0000001", "-0.0": "0",
		"0.05e1": "0.5", "9007199254740993.0": "9007199254740993", "1e999999": "1e999999",
	} {
		equal(t, number, waits.PlainNumber(number), want)
	}
}

func TestANumberMatchesHoweverTheEventWritesIt(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{feature.PlainNumbers - 1: "integer", feature.PlainNumbers: "float"} {
		o := &lookbackScene{office: setupOfficeAt(t, level)}
		for _, id := range []string{"before", "as written", "after"} {
			o.begin(&edriv1.StartRun{Id: id, Type: "order"})
		}
		o.mustStep("before", awaitAfter(1, `{"/order":"4711"}`, 0))
		o.mustStep("as written", awaitAfter(1, `{"/order":"4711.0"}`, 0))
		for _, e := range [][2]string{{"other", "4711.5"}, {"string", `"4711.00"`}, {"float", "4711.0"}, {"integer", "4711"}} {
			o.Must(appendEvent("s", cloudEvent(e[0], "news", "", `{"order":`+e[1]+`}`)))
		}
		o.mustStep("after", awaitAfter(1, `{"/order":"4711"}`, uint64(o.run("after").History[0].Since)))
		o.Apply(core.FeatureCommit(feature.Floor, 0))
		o.looks()
		for id, want := range map[string]string{"before": want, "after": "float", "as written": "float"} {
			if got := o.inbox(id); !strings.Contains(got, fmt.Sprintf(`"id":%q`, want)) {
				t.Errorf("level %d: run %q has %s, want the event %s", level, id, got, want)
			}
		}
	}
}
