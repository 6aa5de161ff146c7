package client_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func TestTheHandleOfADeletedFirstRunWaitsForItsLastSuccessor(t *testing.T) {
	t.Parallel()
	loop := workflows.Define("loop", 1, func(ctx workflows.Context, left int) (string, error) {
		if left > 0 {
			return "", workflows.ContinueAsNew(left - 1)
		}
		return "over", nil
	}, workflows.Options{RetentionAge: time.Hour, RetentionCount: 1})
	ctx, c := workerOf(t, loop)
	first, _, err := c.StartRun(ctx, workflows.Start{Type: "loop", ID: "ann", Input: []byte("3")})
	if err != nil {
		t.Fatal(err)
	}
	until(t, ctx, func() bool {
		r, err := c.Run(ctx, client.RunID{ID: "ann"}, client.Linearizable)
		return err == nil && r.Status == workflows.Completed
	})
	if _, err := c.Run(ctx, first, client.Linearizable); event.CodeOf(err) != event.CodeNotFound {
		t.Fatalf("retention has not deleted the first run: %v", err)
	}
	if o, err := c.WaitRun(ctx, first); err != nil || string(o.Result) != `"over"` {
		t.Errorf("got %+v, %v", o, err)
	}

	if _, _, err := c.StartRun(ctx, workflows.Start{Type: "loop", ID: "ann", Input: []byte("0")}); err != nil {
		t.Fatal(err)
	}
	if o, err := c.WaitRun(ctx, first); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("after another run has taken the id: got %+v, %v", o, err)
	}
}
