package runs

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func TestBarsLieOnTheAxisOfTheirRun(t *testing.T) {
	t.Parallel()
	at := func(second int) time.Time { return time.Unix(int64(1000+second), 0) }
	line := &explain.Timeline{Begin: at(0), End: at(1_000_000), Items: []explain.Item{
		{Kind: "step", Begin: at(0), End: at(40), Attempts: []explain.Attempt{{Begin: at(0), End: at(10), Err: &workflows.Error{}}, {Begin: at(30), End: at(40)}}},
		{Kind: "child", Begin: at(80)}, // has lasted for days
	}}
	a := newAxis(line, line.Items, true)
	got := fmt.Sprint(a.Ticks, a.bars(&line.Items[0], "good"), a.bars(&line.Items[1], "busy"))
	if want := "[{0.00% 0} {30.00% 30s} {60.00% 1m}] [{0.00% 40.00% wait} {0.00% 10.00% bad} {30.00% 10.00% good}] [{80.00% 20.00% busy}]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
