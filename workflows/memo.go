package workflows

import (
	"context"
	"encoding/json"
	"maps"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/middleware"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// Memo returns the memo (the JSON metadata) of a step's run, or nil if the run has none. The caller must not change it.
func Memo(ctx context.Context) json.RawMessage { return taskOf(ctx).memo }

// callWithMiddleware calls the step's function inside Options.Around.
func (t *task) callWithMiddleware(ctx context.Context) (json.RawMessage, error) {
	if len(t.around) == 0 {
		return t.step.call(ctx, t.step.input)
	}
	work := managers.Work{Name: t.step.name, Run: t.r.run.ID, Memo: t.memo}
	return middleware.Call(ctx, t.around, work, func(ctx context.Context) (json.RawMessage, error) {
		return t.step.call(ctx, t.step.input)
	})
}

// inheritMemo copies the fields that Options.Inherit names from this run's memo (its JSON metadata) to the
// memo of a child or a spawned run.
func (m *machine) inheritMemo(start *Start) error {
	members := jsonvalue.Members(m.begun.Memo, m.def.options.Inherit)
	if len(members) == 0 {
		return nil
	}
	var own map[string]json.RawMessage
	if len(start.Memo) > 0 && json.Unmarshal(start.Memo, &own) != nil {
		return run.Invalid("memo of workflow %s: must be an object, because it inherits members of this run's memo", start.Type)
	}
	maps.Copy(members, own)
	start.Memo = run.MustMarshal(members)
	return nil
}
