package driver

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows"
)

// checkOutput lets the run end, and compares the items that a reader has for its finished calls.
func (p *play) checkOutput(ctx context.Context, want []any) error {
	if err := p.node.Finish(ctx, p.id); err != nil {
		return err
	}
	parts, err := p.outputParts(ctx, "")
	if err != nil {
		return err
	}
	var items, finished []json.RawMessage
	for _, part := range parts {
		if part.Replaces {
			items = nil
		}
		items = append(items, part.Items...)
		if part.Done {
			finished = items
		}
	}
	return compare("the output", finished, want)
}

func (p *play) outputParts(ctx context.Context, after string) ([]workflows.OutputPart, error) {
	parts := []workflows.OutputPart{}
	for part, err := range p.client.Output(ctx, client.RunID{ID: p.id}, after) {
		if err != nil {
			return nil, fmt.Errorf("read the output: %w", err)
		}
		parts = append(parts, part)
	}
	return parts, nil
}

// checkReader compares the SDK's reader with the reader of package client, from each position of a tangled output.
func (p *play) checkReader(ctx context.Context, workflow string) error {
	if err := p.tangleOutput(ctx); err != nil {
		return err
	}
	all, err := p.outputParts(ctx, "")
	if err != nil {
		return err
	}
	for i, from := range append(all, workflows.OutputPart{}) {
		want, err := p.outputParts(ctx, from.Position)
		if err != nil {
			return err
		}
		input := show(map[string]string{"id": p.id, "after": from.Position})
		run, _, err := p.client.StartRun(ctx, workflows.Start{ID: fmt.Sprintf("reader-%d-%s", i, p.id), Type: workflow, Input: []byte(input)})
		if err != nil {
			return err
		}
		got, err := p.client.WaitRun(ctx, run)
		if err != nil {
			return err
		}
		if err := compare("the parts of "+input, valueOf(got.Result), valueOf([]byte(show(want)))); err != nil {
			return err
		}
	}
	return nil
}

// tangleOutput resets the run, and appends the output that competing workers of both runs could have written.
func (p *play) tangleOutput(ctx context.Context) error {
	next, err := p.client.ResetRun(ctx, p.first, client.Reset{Revision: 1})
	if err == nil {
		err = p.node.Finish(ctx, p.id)
	}
	if err != nil {
		return err
	}
	run, err := p.client.Run(ctx, next, client.Linearizable)
	if err != nil {
		return err
	}
	origin := func(run uint64, call string, history ...runoutput.Range) runoutput.Origin {
		return runoutput.Origin{Run: run, Call: call, History: history}
	}
	start, reset := runoutput.Range{1, 1}, runoutput.Range{run.History[1].From, run.History[1].From}
	first, cut := origin(p.first.Number, "1/1", start), origin(p.first.Number, "1/2", runoutput.Range{1, 2})
	cutResult := origin(p.first.Number, "1/1", runoutput.Range{1, 2})
	again, unfinished := origin(next.Number, "1/1", start, reset), origin(next.Number, "1/3", start, reset)
	earlierUse, laterUse := origin(p.first.Number-1, "90/1", runoutput.Range{90, 90}), origin(next.Number+1, "99/1", runoutput.Range{99, 99})
	part := func(o runoutput.Origin, try string, index int) event.Event {
		item := show(fmt.Sprint(try, index))
		return runoutput.Data{Origin: o, Step: "speak", Try: try + p.id, Index: index, Items: []json.RawMessage{[]byte(item)}}.Part()
	}
	done := func(o runoutput.Origin, try string, count int) event.Event {
		return runoutput.Data{Origin: o, Step: "speak", Try: try + p.id, Index: count}.Done()
	}
	var ops []client.Op
	for _, e := range []event.Event{
		eventOf("conform.other", []byte("1")), part(earlierUse, "e", 0),
		part(first, "a", 0), part(first, "b", 0), part(first, "a", 1), part(first, "b", 1), done(cutResult, "a", 2), part(first, "b", 2),
		part(origin(p.first.Number, "1/4", start), "o", 0), // a call that began before the reset's revision, and has no result
		part(cut, "c", 0), part(again, "d", 0), part(cut, "c", 1), part(laterUse, "l", 0), done(again, "d", 1), part(unfinished, "u", 0),
	} {
		ops = append(ops, client.AppendOp(workflows.OutputStream(p.id), event.ExpectAny, e))
	}
	_, err = p.client.Commit(ctx, ops...)
	return err
}
