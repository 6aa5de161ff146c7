package consumer

import (
	"slices"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client/internal/encode"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/managers"
)

// completeEffects sets the options of a handler's effects. A delayed event with a chosen id makes an event for each due
// time, and a start with a signal uses only a run of the same workflow.
func completeEffects(e managers.Effects) managers.Effects {
	if slices.ContainsFunc(e.Appends, managers.Append.IsDelayed) {
		e.Appends = slices.Clone(e.Appends)
		for i, a := range e.Appends {
			if a.Event.ID != "" && !a.GeneratedID {
				e.Appends[i].IDPerTime = true
			}
		}
	}
	e.Runs = slices.Clone(e.Runs)
	for i, run := range e.Runs {
		if run.Workflow != "" && run.Signal != "" {
			e.Runs[i].SameWorkflow = true
		}
	}
	return e
}

// encodeEffects returns the operations that are committed with a handler's acknowledgement. They are encoded as the
// protobuf field Commit.ops.
func encodeEffects(d *delivery, s managers.Settlement) ([]byte, error) {
	if s.Verb != managers.Ack || s.Effects.Len() == 0 && s.Effects.Response == nil {
		return nil, nil
	}
	effects, err := runwire.EncodeEffects(&s.Effects)
	if err != nil {
		return nil, err
	}
	var invalid error // the response cannot be encoded
	if s.Effects.Response != nil {
		e, err := runwire.WithID(*s.Effects.Response)
		if err != nil {
			return nil, err
		}
		var op []byte
		op, invalid = respondOp(d.Position, encode.WithKind(e, event.KindResponse))
		effects = append(effects, op)
	}
	if err := encode.CheckOpCount(len(effects)); err != nil {
		return nil, err
	}
	if invalid != nil {
		return nil, encode.OpError(len(effects)-1, len(effects), invalid)
	}
	size := 0
	for _, op := range effects {
		size += len(op)
	}
	if err := encode.CheckCommitSize(size); err != nil {
		return nil, err
	}
	if len(effects) == 1 {
		return effects[0], nil
	}
	return slices.Concat(effects...), nil
}

// respondOp returns the encoded operation that answers a request.
func respondOp(request event.Position, e event.Event) ([]byte, error) {
	encoded, err := event.AppendValid(nil, &e)
	if err != nil {
		return nil, err
	}
	return wire.AppendRespondOp(nil, uint64(request), encoded), nil
}
