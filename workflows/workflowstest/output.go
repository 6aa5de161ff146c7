package workflowstest

import (
	"cmp"
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

var _ workflows.OutputAppender = (*Cluster)(nil)

// AppendOutput implements workflows.OutputAppender.
func (c *Cluster) AppendOutput(_ context.Context, stream string, e event.Event) error {
	_, err := c.AppendEvent(stream, e)
	return err
}

// Output returns the step output (see workflows.Output) that a reader of the latest run with this id would
// have received so far.
func (c *Cluster) Output(id string) (all []workflows.OutputPart, err error) {
	stream := c.Stream(workflows.OutputStream(id))
	reader, err := runoutput.NewReader(0, "", runoutput.StreamOf(stream), func(number uint64) (runoutput.Run, error) {
		v := c.state.View()
		defer v.Close()
		r, err := engine.RunOf(v, id, number)
		if err != nil {
			return runoutput.Run{}, err
		}
		lineage, err := engine.LineageOf(v, r.Number)
		run := runoutput.Run{Number: r.Number, First: cmp.Or(lineage.Original, r.First), Next: r.Next, Ended: r.Status != workflows.Running, Completed: r.Status == workflows.Completed}
		for _, part := range r.History {
			run.History = append(run.History, runoutput.Range{part.From, part.To})
		}
		for _, part := range lineage.Undone {
			run.Undone = append(run.Undone, runoutput.Range{part.From, part.To})
		}
		return run, err
	})
	if err != nil {
		return nil, err
	}
	add := func(parts []runoutput.Part) {
		for _, part := range parts {
			all = append(all, workflows.OutputPart(part))
		}
	}
	before := reader.Run()
	for _, e := range stream {
		parts, err := reader.Take(&e)
		if err != nil {
			return nil, err
		}
		add(parts)
	}
	add(reader.CaughtUp(before.Number))
	if before.Ended {
		add(reader.End())
	}
	return all, nil
}
