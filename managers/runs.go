package managers

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/effect"
)

// RunChange starts a run of a workflow, or signals one. If it does both, a run with the ID that is under way gets
// the signal, and none is started. If the cluster refuses it, no effect is committed.
type RunChange = effect.RunChange

// completeRuns gives starts their defaults.
func (o origin) completeRuns(list []RunChange) []RunChange {
	list = slices.Clone(list)
	for i := range list {
		if c := &list[i]; c.Workflow != "" {
			c.Cause = cmp.Or(c.Cause, o.cause(c, i))
			c.ID = cmp.Or(c.ID, "effect/"+o.delivery.counter()+"/"+o.commit+strconv.Itoa(i))
			c.Correlation = cmp.Or(c.Correlation, o.correlation().String())
		}
	}
	return list
}

// cause returns the default cause of a start, empty if the cluster takes none yet. An id that the handler has
// chosen stays right if the starts come in another order. With PassSignal, two starts with one id can make two runs.
func (o origin) cause(c *RunChange, index int) string {
	if o.delivery.EffectKey == "" {
		return ""
	}
	prefix := o.delivery.EffectKey + "/" + o.commit
	if c.ID != "" && !c.PassSignal {
		return prefix + "id/" + c.ID
	}
	return prefix + strconv.Itoa(index)
}

// workerStart and workerSignal are effects of an ack.
type workerStart struct {
	ID         name                `json:"id"`
	Workflow   name                `json:"workflow"`
	Input      json.RawMessage     `json:"input"`
	Attributes lossless.Attributes `json:"attributes"`
	Priority   int                 `json:"priority"`
	Signal     *workerSignal       `json:"signal"`
	Once       bool                `json:"once"`
}

type workerSignal struct {
	ID    name            `json:"id"`
	Name  name            `json:"name"`
	Input json.RawMessage `json:"input"`
	// End is "cancel" or "terminate" instead of Name.
	End    string `json:"end"`
	Reason string `json:"reason"`
}

// runEffects appends the starts and signals of an ack.
func (a *workerAck) runEffects(e *Effects) error {
	for i, w := range a.Start {
		c := RunChange{ID: string(w.ID), Workflow: string(w.Workflow), Input: w.Input, Attributes: w.Attributes, Priority: w.Priority, Once: w.Once}
		if w.Signal != nil {
			c.Signal, c.SignalInput = string(w.Signal.Name), w.Signal.Input
		}
		if err := checkNames(w.ID, w.Workflow); err != nil || w.Workflow == "" {
			return fmt.Errorf("start %d: %w", i, cmp.Or(err, errors.New("workflow: is missing")))
		}
		e.Runs = append(e.Runs, c)
	}
	for i, w := range a.Signal {
		if err := checkNames(w.ID, w.Name); err != nil {
			return fmt.Errorf("signal %d: %w", i, err)
		}
		c := RunChange{ID: string(w.ID), Signal: string(w.Name), SignalInput: w.Input}
		if w.Name == "" {
			c.Cancel, c.Terminate, c.Reason = w.End == "cancel", w.End == "terminate", w.Reason
		}
		e.Runs = append(e.Runs, c)
	}
	return nil
}
