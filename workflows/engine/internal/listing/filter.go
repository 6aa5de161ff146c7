package listing

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Fields that every run has, beside the attributes of its workflow.
const (
	fieldOfID      = "id"
	fieldOfType    = "type"
	fieldOfStatus  = "status"
	fieldOfStarted = "started"
	fieldOfEnded   = "ended"
	fieldOfVersion = "version"
	fieldOfPaused  = "paused"
	// fieldOfError is the type of the error with which a run ended. A declared attribute named "error" takes
	// precedence, so the internal name has a dot to tell the two apart.
	fieldOfError = ".error"
	// fieldOfFailing is true for a run with a failing step, and for a run that a failure has paused.
	// fieldOfLastError is the text of that error, or of the error with which the run ended.
	fieldOfFailing   = ".failing"
	fieldOfLastError = ".last_error"
	// fieldOfWaitsIn matches the name of each queue in which the run or one of its steps waits.
	fieldOfWaitsIn = ".waits_in"
	// fieldOfUnresolved is true for a run with a failure that nobody has dealt with. fieldOfGroup is the id that this
	// failure shares with similar failures.
	fieldOfUnresolved = ".unresolved"
	fieldOfGroup      = ".failure_group"
)

// shadowable lists the built-in filter fields whose names a workflow may also use for a search attribute. The attribute
// then takes precedence.
var shadowable = []string{fieldOfError, fieldOfFailing, fieldOfLastError, fieldOfUnresolved, fieldOfGroup, fieldOfWaitsIn}

// pausedStatus is the status that commands print for a paused run. A filter finds such a run by
// this status, and by "running".
const pausedStatus = "paused"

// condition is a filter of runs, or a part of one. Package filter has the syntax.
type condition struct {
	op    filter.Op
	parts []*condition // the operands of and, or and not

	field string
	// values are compared with the field, and at least one must match. If workflows declare an attribute with different
	// types, one literal may give several values.
	values []attr.Value
}

// candidate is a run that is tested against a filter. Fields outside the run's row are loaded on demand.
type candidate struct {
	v    *core.View
	run  *rows.Run
	kept *rows.Details
}

func (s *candidate) details() (*rows.Details, error) {
	if s.kept == nil {
		row, err := s.v.Get(rows.Table, rows.NumberKey(rows.KindDetails, s.run.Number))
		if err != nil {
			return nil, err
		}
		d, err := rows.ParseDetails(slices.Clone(row))
		if err != nil {
			return nil, err
		}
		s.kept = &d
	}
	return s.kept, nil
}

// errorType returns the type of the run's error, nil for none.
func (s *candidate) errorType() (attr.Value, error) {
	if s.run.Status == rows.StatusRunning || s.run.Status == rows.StatusCompleted {
		return nil, nil
	}
	row, err := s.v.Get(rows.Table, rows.NumberKey(rows.KindOutcome, s.run.Number))
	if err != nil {
		return nil, err
	}
	o, err := rows.ParseOutcome(row)
	if err != nil || len(o.Failure) == 0 {
		return nil, err
	}
	if typ := jsonread.Member(o.Failure, "type"); typ.Kind == '"' {
		return typ.Text(), nil
	}
	return nil, nil
}

// lastError returns the error message of the run, of its first failing step, or of the failure that has paused the run.
// It returns nil if there is no error.
func (s *candidate) lastError() (attr.Value, error) {
	switch r := s.run; {
	case r.Status == rows.StatusCompleted:
	case r.Status != rows.StatusRunning:
		o, err := rows.OutcomeOf(s.v, r.Number)
		if err != nil || len(o.Failure) == 0 {
			return nil, err
		}
		return history.ErrorText(o.Failure), nil
	case r.Marked(rows.MarkFailing):
		f, err := failures.FirstFailing(s.v, r.Number)
		return f.Error, err
	case r.Is(rows.FlagBlocked):
		d, err := s.details()
		if err != nil {
			return nil, err
		}
		return string(d.Note), nil
	}
	return nil, nil
}

// field returns the value of a field, nil for none.
func (s *candidate) field(name string) (attr.Value, error) {
	switch name {
	case fieldOfID:
		return string(s.run.ID), nil
	case fieldOfType:
		return string(s.run.Type), nil
	case fieldOfStatus:
		return s.run.Status.String(), nil
	case fieldOfStarted:
		return s.run.Started, nil
	case fieldOfEnded:
		if s.run.Ended == 0 {
			return nil, nil
		}
		return s.run.Ended, nil
	case fieldOfVersion:
		return float64(s.run.Version), nil
	case fieldOfPaused:
		return s.run.Is(rows.FlagPaused), nil
	case fieldOfError:
		return s.errorType()
	case fieldOfFailing:
		return s.run.Status == rows.StatusRunning && (s.run.Marked(rows.MarkFailing) || s.run.Is(rows.FlagBlocked)), nil
	case fieldOfLastError:
		return s.lastError()
	case fieldOfUnresolved:
		state, err := failures.FailureState(s.v, s.run)
		return state != "", err
	case fieldOfGroup:
		u, err := failures.UnresolvedOf(s.v, s.run.Number)
		if u.State == "" {
			return nil, err
		}
		return u.Group(), err
	}
	d, err := s.details()
	if err != nil {
		return nil, err
	}
	return d.Attributes[name], nil
}

// holds reports whether the run matches.
func (c *condition) holds(s *candidate) (bool, error) {
	switch c.op {
	case filter.And, filter.Or:
		var open error
		for _, part := range c.parts {
			ok, err := part.holds(s)
			if err != nil && isUndecided(err) {
				open = err
			} else if err != nil || ok == (c.op == filter.Or) {
				return ok, err
			}
		}
		return c.op == filter.And, open
	case filter.Not:
		ok, err := c.parts[0].holds(s)
		return !ok, err
	}
	if c.field == fieldOfStatus && c.op == filter.Equal && s.run.Is(rows.FlagPaused) && slices.Contains(c.values, attr.Value(pausedStatus)) {
		return true, nil
	}
	if c.field == fieldOfWaitsIn {
		return c.holdsForAQueue(s)
	}
	have, err := s.field(c.field)
	if err != nil {
		return false, err
	}
	if c.op == filter.Exists {
		return have != nil, nil
	}
	for _, want := range c.values {
		if err := checkRounded(s.run, c.field, have, want); err != nil {
			return false, err
		}
		if compares(c.op, have, want) {
			return true, nil
		}
	}
	if c.field == fieldOfLastError && s.run.Status == rows.StatusRunning && s.run.Is(rows.FlagBlocked) {
		// A filter may match either the reason "panic" or the text of the exception.
		fault := failures.LastPause(s.v, s.run).Fault
		return fault != "" && slices.ContainsFunc(c.values, func(want attr.Value) bool { return compares(c.op, fault, want) }), nil
	}
	return false, nil
}

// holdsForAQueue reports whether the run waits in a queue whose name matches.
func (c *condition) holdsForAQueue(s *candidate) (bool, error) {
	claims, err := queues.ViewClaims(s.v, s.run)
	for _, claim := range claims {
		named := func(want attr.Value) bool { return compares(c.op, string(claim.Queue), want) }
		if claim.State != queuerows.ClaimHolds && (c.op == filter.Exists || slices.ContainsFunc(c.values, named)) {
			return true, nil
		}
	}
	return false, err
}

// compares applies the operator o to the run's value (have) and the filter's value (want).
func compares(o filter.Op, have, want attr.Value) bool {
	var order int
	switch have := have.(type) {
	case string:
		want, ok := want.(string)
		if !ok {
			return false
		}
		switch o {
		case filter.Prefix:
			return strings.HasPrefix(have, want)
		case filter.Contains:
			return strings.Contains(have, want)
		}
		order = cmp.Compare(have, want)
	case float64, attr.LargeNumber:
		var ok bool
		order, ok = attr.CompareNumbers(have, want)
		if !ok {
			return false
		}
	case int64:
		want, ok := want.(int64)
		if !ok {
			return false
		}
		order = cmp.Compare(have, want)
	case bool:
		want, ok := want.(bool)
		return ok && o == filter.Equal && have == want
	default:
		return false
	}
	return o.Accepts(order)
}

// fieldTypes returns the types that a field's values may have, or nil if the field is unknown.
func fieldTypes(name string, declared map[string][]attr.Type) []attr.Type {
	switch name {
	case fieldOfID, fieldOfType, fieldOfStatus, fieldOfError, fieldOfLastError, fieldOfWaitsIn, fieldOfGroup:
		return []attr.Type{attr.TypeString}
	case fieldOfStarted, fieldOfEnded:
		return []attr.Type{attr.TypeTime}
	case fieldOfVersion:
		return []attr.Type{attr.TypeNumber}
	case fieldOfPaused, fieldOfFailing, fieldOfUnresolved:
		return []attr.Type{attr.TypeBool}
	}
	return declared[name]
}

// parseTime parses an absolute or relative time in a filter, and returns it in nanoseconds since 1970.
func parseTime(text string, now time.Time) (int64, bool) {
	t, err := event.ParsePast(text, now)
	return t.UnixNano(), err == nil && t.Year() > 1700 && t.Year() < 2200
}
