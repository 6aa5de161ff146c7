package workflows_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// takingOneWord reads one signal, and sends the effect id of a step to the channel.
func takingOneWord(effectIDs chan<- string) workflows.Defined {
	note := workflows.NewStep("note", func(ctx context.Context, _ string) (any, error) {
		effectIDs <- workflows.EffectID(ctx)
		return nil, nil
	})
	return workflows.Define("taker", 1, func(ctx workflows.Context, _ any) (any, error) {
		text, _ := word.Receive(ctx)
		if err := workflows.Sleep(ctx, time.Minute); err != nil {
			return nil, err
		}
		return note.Do(ctx, text)
	})
}

func TestAPassedSpawnInheritsPriorityAndCorrelation(t *testing.T) {
	sender := workflows.Define("sender", 1, func(ctx workflows.Context, _ any) (any, error) {
		signal, _ := word.Message("same")
		options := workflows.StartOptions{ID: "t", Conflict: workflows.ConflictUse, Signal: &signal, PassSignal: true}
		for range 3 {
			if _, err := workflows.SpawnNamed(ctx, "taker", nil, options); err != nil {
				return nil, err
			}
		}
		return nil, workflows.Sleep(ctx, time.Hour)
	})
	inWorld(t, func(w *world) {
		_, err := w.Start(workflows.Start{ID: "r", Type: "sender", Priority: 1, Correlation: "order-7"})
		w.succeeds(err)
		completed[any](w, "r")
		inherited := 0
		for _, e := range w.Stream(workflows.HistoryStream("t")) {
			if strings.Contains(string(e.Data), `"priority":1`) && e.Extensions[event.AttrCorrelation].String() == "order-7" {
				inherited++
			}
		}
		if inherited != 3 {
			w.Errorf("%d runs have the sender's priority and correlation, want 3", inherited)
		}
	}, sender, takingOneWord(make(chan string, 100)))
}

func TestPassedSignalsOfAStepGetTheirOwnEffectIDs(t *testing.T) {
	send := workflows.NewStep("send", func(ctx context.Context, _ any) (any, error) {
		start := managers.RunChange{ID: "t", Workflow: "taker", Signal: "word", SignalInput: []byte(`"same"`), PassSignal: true}
		workflows.Effects(ctx).Runs = []managers.RunChange{start, start}
		return nil, nil
	})
	sender := workflows.Define("sender", 1, func(ctx workflows.Context, _ any) (any, error) {
		if _, err := send.Do(ctx, nil); err != nil {
			return nil, err
		}
		return nil, workflows.Sleep(ctx, time.Hour)
	})
	effectIDs := make(chan string, 100)
	inWorld(t, func(w *world) {
		w.start("sender", "r", nil)
		completed[any](w, "r")
		if len(effectIDs) != 2 {
			w.Fatalf("%d runs have got a signal, want 2", len(effectIDs))
		}
		if first := <-effectIDs; first == <-effectIDs {
			w.Errorf("both runs have the effect id %s", first)
		}
	}, sender, takingOneWord(effectIDs))
}
