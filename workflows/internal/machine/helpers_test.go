package machine

import (
	"encoding/json"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
)

func define[Out any](name string, version uint32, code func(Context, struct{}) (Out, error)) *Definition {
	return NewDefinition(name, version, code, Options{})
}

// testStep is a step whose results come from a test's history.
type testStep struct{ *Step }

func (s testStep) Start(ctx Context, in any) *Op { return StartStep(ctx, s.Step, in, lossless.OwnType) }

func get(ctx Context, o *Op) error {
	_, err := Get[json.RawMessage](ctx, o)
	return err
}

func sleep(ctx Context, d time.Duration) error { return get(ctx, StartTimer(ctx, d)) }
