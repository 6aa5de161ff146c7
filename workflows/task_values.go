package workflows

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// encodeResult encodes a step's result. ctx is the context of the attempt.
func encodeResult(ctx context.Context, what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	t := taskOf(ctx)
	data, err := run.Encode(what, v)
	if err == nil {
		err = t.checkSent(what, v, reader)
	}
	if err != nil && run.AsError(err).Type == ErrorInvalid && (t.gaveEffectID.Load() || hasEffects(&t.effects)) {
		return nil, run.RefusedResult{Err: err}
	}
	return data, err
}

// checkSent checks whether encoding a step's value loses data. v must already have been encoded without an error.
func (t *task) checkSent(what string, v any, reader lossless.Reader) error {
	if t.run.Rules < replayrules.Lossless {
		return nil
	}
	if err := lossRules(t.run.Rules).check(what, v, reader); err != nil {
		return run.Invalid("%s: %v", what, err)
	}
	return nil
}

// refusedEffect returns the error for a value in the step's effects that has lost data.
func (t *task) refusedEffect() (err error) {
	rules := lossRules(t.run.Rules)
	for i := range t.effects.Appends {
		err = cmp.Or(err, rules.refusal(t.effects.Appends[i].Event.Data))
	}
	for _, k := range t.effects.Keys {
		err = cmp.Or(err, rules.refusal(k.Value))
	}
	for _, r := range t.effects.Runs {
		err = cmp.Or(err, rules.refusal(r.Input, r.SignalInput))
	}
	return err
}

// withLoss returns a step's error with a note if its details have lost data.
func (t *task) withLoss(e *Error) *Error {
	loss := lossRules(t.run.Rules).refusal(e.Details)
	if loss == nil || strings.Contains(e.Message, run.Incomplete) {
		return e
	}
	noted := *e
	noted.Message += run.Incomplete + run.Refusal(loss).Message + ")"
	return run.Bounded(&noted)
}
