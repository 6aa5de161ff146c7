package repair

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

func TestFailuresThatARetryForgets(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		step    string
		history []string
		holds   int
		want    string // revisions, or a part of the error
	}{
		"last of a sequence": {
			history: []string{`started {}`, `step.completed {"seq":1,"name":"a"}`, `step.failed {"seq":2,"name":"b","error":{"type":"x"},"asked":2}`, `failed {"error":{"type":"x"}}`},
			holds:   3, want: "[3]",
		},
		"others go on": {
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a","asked":3}`, `step.completed {"seq":3,"name":"a"}`, `step.failed {"seq":2,"name":"a","asked":3}`, `code.called {"inputs":2}`, `failed {}`},
			holds:   5, want: "[2 4]",
		},
		"of one name": {
			step:    "b",
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a","asked":2}`, `step.failed {"seq":2,"name":"b","asked":2}`, `failed {}`},
			holds:   3, want: "[3]",
		},
		"another name": {
			step:    "c",
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a","asked":2}`, `failed {}`},
			holds:   2, want: "did not end by a failure of step c",
		},
		"attempts that others followed": {
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a","retry_in":"1s"}`, `step.failed {"seq":1,"name":"a","blocks":true}`, `retry.requested {}`, `failed {}`},
			holds:   4, want: "did not end by the failure of a step",
		},
		"compensates": {
			history: []string{`started {}`, `step.failed {"seq":2,"name":"b","asked":2}`, `step.completed {"seq":3,"name":"undo"}`, `failed {}`},
			holds:   3, want: "did more than end after its step had failed: step.completed 3 undo",
		},
		"sets an attribute": {
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a","asked":1}`, `attributes.set {"name":7}`, `failed {}`},
			holds:   2, want: "attributes.set",
		},
		"gives up a timer at its end": {
			history: []string{`started {}`, `timer.set {"seq":1,"for":"1h"}`, `step.failed {"seq":2,"name":"a","asked":2}`, `timer.canceled {"seq":1}`, `failed {}`},
			holds:   3, want: "[3]",
		},
		"gives up a timer and goes on": {
			history: []string{`started {}`, `timer.set {"seq":1,"for":"1h"}`, `step.failed {"seq":2,"name":"a","asked":3}`, `timer.canceled {"seq":1}`, `step.completed {"seq":3,"name":"b"}`, `failed {}`},
			holds:   5, want: "timer.canceled 1",
		},
		"by an older worker, which began the other step before": {
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a"}`, `step.completed {"seq":2,"name":"b","started":"2000-01-01T00:00:00Z"}`, `failed {}`},
			holds:   3, want: "[2]",
		},
		"by an older worker, which began the other step after": {
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a"}`, `step.completed {"seq":2,"name":"b","started":"2000-01-01T00:00:09Z"}`, `failed {}`},
			holds:   3, want: "step.completed 2 b",
		},
		"retried before": {
			history: []string{`started {}`, `step.failed {"seq":1,"name":"a","asked":1}`, `reset {"from":"1","revision":2,"failures":[2]}`, `step.failed {"seq":1,"name":"a","asked":1}`, `failed {}`},
			holds:   4, want: "[4]",
		},
		"a lost worker": {
			history: []string{`started {}`, `step.started {"seq":1,"name":"a"}`, `worker.lost {}`, `failed {"error":{"type":"edri.outcome_unknown"}}`},
			holds:   3, want: "[3]",
		},
		"a lost worker, whose steps went on": {
			history: []string{`started {}`, `worker.lost {}`, `step.completed {"seq":1,"name":"a"}`, `failed {"error":{"type":"sold out"}}`},
			holds:   3, want: "did not end by the failure of a step",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var f oldFailures
			for i, line := range c.history {
				kind, data, _ := strings.Cut(line, " ")
				at := time.Date(2000, 1, 1, 0, 0, i, 0, time.UTC)
				if err := f.add(event.Revision(i+1), &event.Event{Type: workflows.HistoryPrefix + kind, Data: []byte(data), Time: at}); err != nil {
					t.Fatal(err)
				}
			}
			found, err := f.again("r/1", c.step)
			got := fmt.Sprint(found)
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, c.want) || int(f.holds) != c.holds {
				t.Errorf("got %s, up to %d; want %s, up to %d", got, f.holds, c.want, c.holds)
			}
		})
	}
}

// A node of an earlier release would not know the operation.
func TestARetryNeedsTheFeatureLevel(t *testing.T) {
	t.Parallel()
	if level := runop.LevelOfReset(runop.Reset{}); level != 1 {
		t.Errorf("a reset needs level %d", level)
	}
	if level := runop.LevelOfReset(runop.Reset{Failures: []uint64{1}}); level != 3 {
		t.Errorf("a retry needs level %d", level)
	}
}
