package machine

import (
	"encoding/json"
	"maps"
	"reflect"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// Options are the optional settings of a workflow. The zero Options are the defaults.
type Options struct {
	Description string // shown to operators
	// Attributes declares the search attributes that runs may have, at most 20; see Upsert.
	Attributes map[string]run.AttributeType
	// Ended runs are deleted after RetentionAge (0: 7 days). The oldest ended runs are also deleted if
	// there are more than RetentionCount (0: no limit).
	RetentionAge   time.Duration
	RetentionCount uint64
	// PanicFails makes a panic in the workflow's code fail the run. By default a panic blocks the run,
	// which can continue after the code is fixed.
	PanicFails bool
	// GracePeriod is how long a run waits for its open steps, requests and children after its function has succeeded.
	// It is also how long a run may clean up after its timeout. If a paused child delays its compensations, it waits up
	// to a day longer. 0 means one minute, and the limit is 100 years. Runs with older rules ignore it.
	GracePeriod time.Duration
	// Queue makes each run wait for a permit from this queue. The run holds the permit until it ends.
	// KeyAttribute names the attribute whose value is the run's key for the queue's per-key limits. The
	// attribute is a string unless Attributes declares it.
	Queue        *run.Queue
	KeyAttribute string
	// RecordInputs sets StepOptions.RecordInput for all steps.
	RecordInputs bool
	// ExpectedErrors names the error types that are normal business outcomes, such as a declined card. A run that fails
	// with such an error does not count as a failure that an operator must resolve, unless it leaves Unfinished work.
	// Add ErrorCanceled if canceling a run in the middle of a step or request does no harm, and needs no report.
	ExpectedErrors []string
	// Inherit names the fields of a run's JSON metadata (its memo) that are copied to its children and spawned
	// runs, such as a tenant. If the new run sets such a field itself, it keeps its own value.
	Inherit []string
	// Around is the middleware around each attempt of a step, outermost first.
	Around []managers.Middleware
}

// Definition is a Function without its type parameters.
type Definition struct {
	Name    string
	Version uint32
	Options Options
	input   reflect.Type
	// call runs the workflow's Go function, and returns its result as JSON.
	call func(ctx Context, input json.RawMessage) (json.RawMessage, error)
	Err  error // set if the arguments of Define were invalid
	// Worker runs the workflow's code if that code is in another language, and is then used instead of
	// definition.call. It is nil for Go code.
	Worker foreign.Worker
}

// declareKey declares the search attribute that KeyAttribute names as a string, unless Attributes already declares it.
func (o *Options) declareKey() {
	if key := o.KeyAttribute; key != "" && o.Attributes[key] == "" {
		all := map[string]run.AttributeType{key: run.TypeString}
		maps.Copy(all, o.Attributes)
		o.Attributes = all
	}
}

func (d *Definition) check() error {
	err := event.CheckName("workflow", d.Name)
	if err == nil && d.Version == 0 {
		return event.Errorf(event.CodeInvalid, "workflow %s: version 0 is invalid; versions count from 1", d.Name)
	}
	if period := d.Options.GracePeriod; err == nil && (period < 0 || period > run.MaxTimer) {
		return event.Errorf(event.CodeInvalid, "workflow %s: the grace period %v is not within 0 and 100 years", d.Name, period)
	}
	return err
}

// ForCluster returns the definition in the form that is sent to the cluster.
func (d *Definition) ForCluster() run.Definition {
	return run.Definition{
		Name: d.Name, Version: d.Version, Description: d.Options.Description,
		Attributes:   d.Options.Attributes,
		RetentionAge: d.Options.RetentionAge, RetentionCount: d.Options.RetentionCount,
		Queue: d.Options.Queue, KeyAttribute: d.Options.KeyAttribute,
	}
}

// NewDefinition implements workflows.Define.
func NewDefinition[In, Out any](name string, version uint32, code func(Context, In) (Out, error), options Options) *Definition {
	d := &Definition{Name: name, Version: version, Options: options, input: reflect.TypeFor[In]()}
	if d.Err = d.check(); d.Err == nil && code == nil {
		d.Err = event.Errorf(event.CodeInvalid, "workflow %s: has no code; pass a function to Define", name)
	}
	d.Options.declareKey()
	d.call = func(ctx Context, input json.RawMessage) (json.RawMessage, error) {
		var in In
		if err := jsonvalue.Decode(input, &in); err != nil {
			return nil, ctx.s.m.values.cannotDecode(foreign.OfOther, "input of workflow "+name, err)
		}
		out, err := code(ctx, in)
		if err != nil {
			return nil, err
		}
		return ctx.s.m.values.encodeSent("result of workflow "+name, out, lossless.OwnType)
	}
	return d
}
