package driver

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// playsIn reports whether the scenario is played in a mode.
func (t template) playsIn(mode string) bool {
	var s struct{ Modes []string }
	_ = json.Unmarshal(t.text, &s) // fill reports an error
	return s.Modes == nil || slices.Contains(s.Modes, mode)
}

// playsWith reports whether the scenario applies to runs with these rules.
func (t template) playsWith(rules uint32) bool {
	var s struct{ Rules uint32 }
	_ = json.Unmarshal(t.text, &s) // fill reports an error
	return s.Rules == 0 || s.Rules == rules
}

// pause pauses the run, and waits until its worker has given it back.
func (p *play) pause(ctx context.Context) error {
	run := client.RunID{ID: p.id}
	if err := p.client.PauseRun(ctx, run, ""); err != nil {
		return err
	}
	return until(ctx, "the worker to give the paused run back", func() (bool, error) {
		r, err := p.client.Run(ctx, run, client.Linearizable)
		return r.Worker == "", err
	})
}

// tell sends the answer of a query to the run, as a signal.
func (p *play) tell(ctx context.Context, a action) error {
	run, signal := client.RunID{ID: p.id}, workflows.Signal{Name: a.Tell}
	err := available(ctx, func() (err error) {
		signal.Input, err = p.client.QueryRun(ctx, run, a.Query, a.Input)
		return err
	})
	if err != nil {
		return err
	}
	return p.client.SignalRun(ctx, run, signal)
}

// countInputs returns how many ends of attempts have the step's input.
func countInputs(history []event.Recorded) (n int) {
	for _, e := range history {
		if s, ok := endOfAttempt(e); ok && s.Input != nil {
			n++
		}
	}
	return n
}
