package workflow

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

func TestAnExceptionIsNotCalledAPanic(t *testing.T) {
	t.Parallel()
	for text, isPanic := range map[string]bool{
		"app.py:7: KeyError: 7": false, "src/app.ts:7: TypeError: no": false, "TypeError: no input": false, "index out of range": true,
	} {
		paused := client.Run{Status: workflows.Running, Paused: true, Note: "panic", Fault: gist.Fault("panic", text), Started: timelineBegin}
		line := explain.NewTimeline(paused, timelineBegin)
		line.Add(timelineEvent(0, "paused", `{"reason":"panic","details":{"text":"`+text+`"}}`))
		failed := client.Run{Status: workflows.Failed, Err: &workflows.Error{Type: workflows.ErrorPanic, Message: text}, Started: timelineBegin}
		for _, got := range []string{
			string(renderRun(paused, line, 0)), obstacle(paused), explain.RunError(paused), explain.RunError(failed),
			string(renderRun(failed, explain.NewTimeline(failed, timelineBegin), 0)),
		} {
			if strings.Contains(got, "panic") != isPanic {
				t.Errorf("for %q it shows:\n%s", text, got)
			}
		}
	}
}
