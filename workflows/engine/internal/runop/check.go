package runop

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// within prefixes an error with the name of a field, and keeps the error's code.
func within(what string, err error) error {
	return event.Errorf(event.CodeOf(err), "%s: %v", what, err)
}

// DecodeAndCheck decodes a message within an operation, and checks it.
func DecodeAndCheck[T any](body []byte, decode func([]byte) (T, error), holds func(T) error) error {
	o, err := decode(body)
	if err != nil {
		return check.Invalid("decode operation: %v", err)
	}
	return holds(o)
}

func checkTarget(t rows.Target) error { return check.ID(t.ID) }

func checkSignal(s *Signal) error {
	return cmp.Or(event.CheckName("signal", s.Name), check.JSON("input", s.Input))
}

func checkSignals(list []Signal) error {
	if len(list) > limits.MaxUnreceived {
		return event.TooLarge("number of signals", int64(len(list)), limits.MaxUnreceived)
	}
	for i := range list {
		if err := checkSignal(&list[i]); err != nil {
			return err
		}
	}
	return nil
}

// CheckStart validates the fields of an edri.v1.StartRun.
func CheckStart(o Start) error {
	switch {
	case o.Reuse > ReuseNever:
		return check.Invalid("reuse: there is no %d", o.Reuse)
	case o.Conflict > ConflictTerminate:
		return check.Invalid("conflict: there is no %d", o.Conflict)
	case len(o.Memo) > limits.MaxMemo:
		return event.TooLarge("memo in bytes", int64(len(o.Memo)), limits.MaxMemo)
	case len(o.Input)+len(o.Memo)+len(o.Attributes) > limits.MaxPayload:
		return check.TooLarge("input, memo and attributes", len(o.Input)+len(o.Memo)+len(o.Attributes))
	}
	err := cmp.Or(
		check.ID(o.ID), CheckType(o.Type), check.JSON("input", o.Input), check.JSON("memo", o.Memo),
		CheckAttributes(o.Attributes), check.Duration("delay", o.Delay), check.Duration("timeout", o.Timeout),
		event.CheckText("correlation", o.Correlation, event.MaxNameBytes), checkPriority(o.Priority),
		event.CheckText("cause", o.Cause, ids.MaxCauseBytes),
	)
	if err == nil && o.Signal != nil {
		err = checkSignal(o.Signal)
	}
	return err
}

// CheckType checks a workflow's name, which must also fit in the source attribute of its events.
func CheckType(typ []byte) error {
	if err := event.CheckName("type", typ); err != nil {
		return err
	}
	return event.CheckName("source of the events of type "+string(typ), string(history.AppendSource(nil, typ)))
}

// CheckAttributes checks the size and JSON syntax of attributes. The state machine later checks them against the
// workflow's definition.
func CheckAttributes(b []byte) error {
	switch {
	case len(b) == 0:
		return nil
	case len(b) > limits.MaxAttributeBytes:
		return event.TooLarge("attributes in bytes", int64(len(b)), limits.MaxAttributeBytes)
	}
	return cmp.Or(check.Text("attributes", b), check.Members("attributes", b))
}

// CheckUpdate validates the fields of an edri.v1.UpdateRun.
func CheckUpdate(o Update) error {
	return cmp.Or(checkTarget(o.Target), event.CheckName("update_id", o.UpdateID), event.CheckName("name", o.Name), check.JSON("input", o.Input))
}

// CheckReset validates the fields of an edri.v1.ResetRun.
func CheckReset(o Reset) error {
	switch {
	case o.Revision == 0:
		return check.Invalid("revision: is missing")
	case len(o.Spawns)%SpawnBytes != 0 || len(o.Spawns) > limits.MaxEvents*SpawnBytes:
		return check.Invalid("spawns: are not those of a run")
	case o.Drop && len(o.Signals) > 0:
		return check.Invalid("signals: are to be dropped")
	case !o.Drop && o.Through < o.Revision:
		return check.Invalid("through: is missing: Workflows.Reset collects the signals")
	}
	if err := checkSignals(o.Signals); err != nil {
		return err
	}
	if len(o.Failures) > limits.MaxEvents || len(o.Children) > limits.MaxOpen {
		return check.Invalid("failures or children: are more than a run can have")
	}
	for _, data := range o.Children {
		if _, ok := history.SeqOf(data); !ok || check.JSON("children", data) != nil {
			return check.Invalid("children: one is not the end of a child")
		}
	}
	return cmp.Or(checkTarget(o.Target), check.Note("reason", o.Reason), check.JSON("attributes", o.Attributes), checkPlan(o.Retry))
}

// CheckDefinition validates the fields of an edri.v1.DefineWorkflow.
func CheckDefinition(d Definition) error {
	switch {
	case d.Version == 0:
		return check.Invalid("version: is missing")
	case d.retentionAge < 0 || d.retentionAge > limits.MaxDuration:
		return check.Invalid("retention_age: %d ns is not within 0 and 100 years", d.retentionAge)
	case len(d.Attributes) > limits.MaxAttributes:
		return event.TooLarge("number of attributes", int64(len(d.Attributes)), limits.MaxAttributes)
	}
	names := map[string]bool{}
	for _, a := range d.Attributes {
		if err := checkAttributeName(string(a.Name)); err != nil {
			return err
		}
		if names[string(a.Name)] {
			return check.Invalid("attributes: %s is declared twice", a.Name)
		}
		names[string(a.Name)] = true
	}
	switch {
	case len(d.KeyAttribute) > 0 && (len(d.Queue.Name) == 0 || !names[string(d.KeyAttribute)]):
		return check.Invalid("key_attribute: %q needs a queue, and must be among the attributes", d.KeyAttribute)
	case len(d.Queue.Name) > 0:
		if err := CheckQueue(d.Queue); err != nil {
			return err
		}
	}
	return cmp.Or(CheckType(d.Name), check.Note("description", d.description))
}

// reserved lists the keywords and built-in field names of filters, which attributes must not use.
var reserved = []string{"id", "type", "status", "started", "ended", "version", "paused", "and", "or", "not", "in", "prefix"}

func checkAttributeName(name string) error {
	ok := name != "" && len(name) <= 64 && (name[0] < '0' || name[0] > '9') &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
	if !ok || slices.Contains(reserved, name) {
		return check.Invalid("attributes: the name %q is reserved, or not letters, digits and _ with a letter first", name)
	}
	return nil
}

// CheckSignalRun validates the fields of an edri.v1.SignalRun.
func CheckSignalRun(o SignalRun) error {
	if o.Signal == nil {
		return check.Invalid("signal: is missing")
	}
	return cmp.Or(checkTarget(o.Target), checkSignal(o.Signal))
}

// CheckReason checks the run id and the note of an operation.
func CheckReason(o WithNote) error {
	return cmp.Or(checkTarget(o.Target), check.Note("reason", o.Note))
}

// CheckPause validates the fields of an edri.v1.PauseRun.
func CheckPause(o Pause) error { return cmp.Or(checkTarget(o.Target), check.Note("note", o.Note)) }

// CheckVersion validates the fields of an edri.v1.SetWorkflowVersion.
func CheckVersion(o Version) error {
	if o.Highest != 0 {
		return check.Invalid("decode operation: unknown field 3")
	}
	return CheckType(o.Type)
}
