package attempt

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// EncodeResult encodes a step's result. ctx is the context of the attempt.
func EncodeResult(ctx context.Context, what string, v any, reader lossless.Reader) (json.RawMessage, error) {
	a := attemptOf(ctx)
	data, err := run.Encode(what, v)
	if err == nil {
		err = a.checkSent(what, v, reader)
	}
	if err != nil && run.AsError(err).Type == run.ErrorInvalid && (a.gaveEffectID.Load() || machine.HasEffects(&a.effects)) {
		return nil, run.RefusedResult{Err: err}
	}
	return data, err
}

// checkSent checks whether encoding a step's value loses data. v must already have been encoded without an error.
func (a *attempt) checkSent(what string, v any, reader lossless.Reader) error {
	if a.run.Rules < replayrules.Lossless {
		return nil
	}
	if err := jsonvalue.LossRules(a.run.Rules).Check(what, v, reader); err != nil {
		return run.Invalid("%s: %v", what, err)
	}
	return nil
}

// refusedEffect returns the error for a value in the step's effects that has lost data.
func (a *attempt) refusedEffect() (err error) {
	rules := jsonvalue.LossRules(a.run.Rules)
	for i := range a.effects.Appends {
		err = cmp.Or(err, rules.Refusal(a.effects.Appends[i].Event.Data))
	}
	for _, k := range a.effects.Keys {
		err = cmp.Or(err, rules.Refusal(k.Value))
	}
	for _, r := range a.effects.Runs {
		err = cmp.Or(err, rules.Refusal(r.Input, r.SignalInput))
	}
	return err
}

// withLoss returns a step's error with a note if its details have lost data.
func (a *attempt) withLoss(e *run.Error) *run.Error {
	loss := jsonvalue.LossRules(a.run.Rules).Refusal(e.Details)
	if loss == nil || strings.Contains(e.Message, run.Incomplete) {
		return e
	}
	noted := *e
	noted.Message += run.Incomplete + run.Refusal(loss).Message + ")"
	return run.Bounded(&noted)
}
