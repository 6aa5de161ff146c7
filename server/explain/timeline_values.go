package explain

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// placeOf returns the range of a history that has only one event.
func placeOf(e *event.Recorded) run.Range {
	return run.Range{From: e.Revision, To: e.Revision, Since: e.Position}
}

// keep notes where the item's outcome is, and takes the short parts of its error.
func (i *Item) keep(d *told) {
	i.outcomeAt, i.Err, i.stack = d.place, nil, d.Stack
	if d.Error == nil {
		return
	}
	i.Err = &run.Error{Type: d.Error.Type, Message: d.Error.Message}
	var details struct{ Stack string }
	if IsPanic(d.Error) && json.Unmarshal(d.Error.Details, &details) == nil && details.Stack != "" {
		i.stack = details.Stack
	}
}

// ReadValues sets the input, the result and the whole error of an item of run r.
func (i *Item) ReadValues(ctx context.Context, c *client.Client, r client.Run) error {
	input, err := readTold(ctx, c, r, i.inputAt)
	if err != nil {
		return err
	}
	outcome, err := readTold(ctx, c, r, i.outcomeAt)
	if err != nil {
		return err
	}
	i.Input = input.Input
	for _, result := range []json.RawMessage{outcome.Result, outcome.Response, outcome.Event} {
		if result != nil {
			i.Result = result
		}
	}
	if outcome.Error != nil {
		i.Err = outcome.Error
	}
	return nil
}

// readTold reads the event at a place. The zero place has no event.
func readTold(ctx context.Context, c *client.Client, r client.Run, place run.Range) (d told, err error) {
	if place == (run.Range{}) {
		return d, nil
	}
	for e, err := range c.History(ctx, r.ID, []run.Range{place}) {
		if err == nil && len(e.Data) > 0 {
			err = json.Unmarshal(e.Data, &d)
		}
		if err != nil {
			return d, fmt.Errorf("read event %d of the history: %w", place.From, err)
		}
	}
	return d, nil
}
