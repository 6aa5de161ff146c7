package attempt

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// EncodeResult encodes a step's result. ctx is the context of the attempt.
func EncodeResult(ctx context.Context, what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	t := attemptOf(ctx)
	data, err := run.Encode(what, v)
	if err == nil {
		err = t.checkSent(what, v, reader)
	}
	if err != nil && run.AsError(err).Type == run.ErrorInvalid && (t.gaveEffectID.Load() || machine.HasEffects(&t.effects)) {
		return nil, run.RefusedResult{Err: err}
	}
	return data, err
}

// checkSent checks whether encoding a step's value loses data. v must already have been encoded without an error.
func (t *attempt) checkSent(what string, v any, reader lossless.Reader) error {
	if t.run.Rules < replayrules.Lossless {
		return nil
	}
	if err := machine.LossRules(t.run.Rules).Check(what, v, reader); err != nil {
		return run.Invalid("%s: %v", what, err)
	}
	return nil
}

// refusedEffect returns the error for a value in the step's effects that has lost data.
func (t *attempt) refusedEffect() (err error) {
	rules := machine.LossRules(t.run.Rules)
	for i := range t.effects.Appends {
		err = cmp.Or(err, rules.Refusal(t.effects.Appends[i].Event.Data))
	}
	for _, k := range t.effects.Keys {
		err = cmp.Or(err, rules.Refusal(k.Value))
	}
	for _, r := range t.effects.Runs {
		err = cmp.Or(err, rules.Refusal(r.Input, r.SignalInput))
	}
	return err
}

// withLoss returns a step's error with a note if its details have lost data.
func (t *attempt) withLoss(e *run.Error) *run.Error {
	loss := machine.LossRules(t.run.Rules).Refusal(e.Details)
	if loss == nil || strings.Contains(e.Message, run.Incomplete) {
		return e
	}
	noted := *e
	noted.Message += run.Incomplete + run.Refusal(loss).Message + ")"
	return run.Bounded(&noted)
}
