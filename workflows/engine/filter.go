package engine

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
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
	// fieldOfError is the type of the error with which a run ended. Workflows may declare an
	// attribute of that name, which wins: so it has another name within a condition.
	fieldOfError = ".error"
	// fieldOfFailing is true for a run with a failing step, and for a run that a failure has paused.
	// fieldOfLastError is the text of that error, or of the error with which the run ended.
	fieldOfFailing   = ".failing"
	fieldOfLastError = ".last_error"
	// fieldOfWaitsIn has each queue in which the run or one of its steps waits for a permit.
	fieldOfWaitsIn = ".waits_in"
	// fieldOfUnresolved is true for a run with an unresolved failure, and fieldOfGroup is the id of its group.
	fieldOfUnresolved = ".unresolved"
	fieldOfGroup      = ".failure_group"
)

// yielding are the fields whose words an attribute may take.
var yielding = []string{fieldOfError, fieldOfFailing, fieldOfLastError, fieldOfUnresolved, fieldOfGroup, fieldOfWaitsIn}

// pausedStatus is the status that commands print for a paused run. A filter finds such a run by
// this status, and by "running".
const pausedStatus = "paused"

// condition is a filter of runs, or a part of one. Package filter has the syntax.
type condition struct {
	op    filter.Op
	parts []*condition // of and, or, not

	field string
	// values are compared with the field: one has to hold. Of an attribute that workflows
	// declare with more than one type, a text may stand for more than one value.
	values []value
}

// subject is a run that is held against a filter. Fields that are not in its row are read when
// they are asked for.
type subject struct {
	v    *core.View
	run  *run
	kept *details
}

func (s *subject) details() (*details, error) {
	if s.kept == nil {
		row, err := s.v.Get(machineName, numberKey(kindDetails, s.run.number))
		if err != nil {
			return nil, err
		}
		d, err := parseDetails(slices.Clone(row))
		if err != nil {
			return nil, err
		}
		s.kept = &d
	}
	return s.kept, nil
}

// errorType returns the type of the run's error, nil for none.
func (s *subject) errorType() (value, error) {
	if s.run.status == statusRunning || s.run.status == statusCompleted {
		return nil, nil
	}
	row, err := s.v.Get(machineName, numberKey(kindOutcome, s.run.number))
	if err != nil {
		return nil, err
	}
	o, err := parseOutcome(row)
	if err != nil || len(o.failure) == 0 {
		return nil, err
	}
	if typ := member(o.failure, "type"); typ.kind == '"' {
		return typ.text(), nil
	}
	return nil, nil
}

// lastError returns the text of the run's error, of its first failing step, or of the failure that has
// paused it; nil for none.
func (s *subject) lastError() (value, error) {
	switch r := s.run; {
	case r.status == statusCompleted:
	case r.status != statusRunning:
		o, err := outcomeOf(s.v, r.number)
		if err != nil || len(o.failure) == 0 {
			return nil, err
		}
		return errorText(o.failure), nil
	case r.marked(markFailing):
		f, err := firstFailing(s.v, r.number)
		return f.Error, err
	case r.is(flagBlocked):
		d, err := s.details()
		if err != nil {
			return nil, err
		}
		return string(d.note), nil
	}
	return nil, nil
}

// field returns the value of a field, nil for none.
func (s *subject) field(name string) (value, error) {
	switch name {
	case fieldOfID:
		return string(s.run.id), nil
	case fieldOfType:
		return string(s.run.typ), nil
	case fieldOfStatus:
		return s.run.status.String(), nil
	case fieldOfStarted:
		return s.run.started, nil
	case fieldOfEnded:
		if s.run.ended == 0 {
			return nil, nil
		}
		return s.run.ended, nil
	case fieldOfVersion:
		return float64(s.run.version), nil
	case fieldOfPaused:
		return s.run.is(flagPaused), nil
	case fieldOfError:
		return s.errorType()
	case fieldOfFailing:
		return s.run.status == statusRunning && (s.run.marked(markFailing) || s.run.is(flagBlocked)), nil
	case fieldOfLastError:
		return s.lastError()
	case fieldOfUnresolved:
		state, err := failureState(s.v, s.run)
		return state != "", err
	case fieldOfGroup:
		u, err := unresolvedOf(s.v, s.run.number)
		if u.State == "" {
			return nil, err
		}
		return u.Group(), err
	}
	d, err := s.details()
	if err != nil {
		return nil, err
	}
	return d.attributes[name], nil
}

// holds reports whether the run matches.
func (c *condition) holds(s *subject) (bool, error) {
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
	if c.field == fieldOfStatus && c.op == filter.Equal && s.run.is(flagPaused) && slices.Contains(c.values, value(pausedStatus)) {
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
	if c.field == fieldOfLastError && s.run.status == statusRunning && s.run.is(flagBlocked) {
		fault := lastPause(s.v, s.run).fault // both the reason "panic" and the exception find the run
		return fault != "" && slices.ContainsFunc(c.values, func(want value) bool { return compares(c.op, fault, want) }), nil
	}
	return false, nil
}

// holdsForAQueue reports whether the run waits in a queue whose name matches.
func (c *condition) holdsForAQueue(s *subject) (bool, error) {
	claims, err := viewClaims(s.v, s.run)
	for _, claim := range claims {
		named := func(want value) bool { return compares(c.op, string(claim.queue), want) }
		if claim.state != claimHolds && (c.op == filter.Exists || slices.ContainsFunc(c.values, named)) {
			return true, nil
		}
	}
	return false, err
}

// compares reports whether a value is to another as the operator says.
func compares(o filter.Op, have, want value) bool {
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
	case float64, largeNumber:
		var ok bool
		order, ok = compareNumbers(have, want)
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

// fieldTypes returns the types that a field's values may have, none for a field that
// there is not.
func fieldTypes(name string, declared map[string][]attributeType) []attributeType {
	switch name {
	case fieldOfID, fieldOfType, fieldOfStatus, fieldOfError, fieldOfLastError, fieldOfWaitsIn, fieldOfGroup:
		return []attributeType{typeString}
	case fieldOfStarted, fieldOfEnded:
		return []attributeType{typeTime}
	case fieldOfVersion:
		return []attributeType{typeNumber}
	case fieldOfPaused, fieldOfFailing, fieldOfUnresolved:
		return []attributeType{typeBool}
	}
	return declared[name]
}

// declaredAttributes returns the attributes of all workflows, with their types.
func declaredAttributes(v *core.View) (map[string][]attributeType, error) {
	declared := map[string][]attributeType{}
	it := v.Scan(machineName, []byte{kindDefinition}, []byte{kindDefinition + 1}, false)
	defer it.Close()
	for it.Next() {
		d, err := parseDefinition(it.Value())
		if err != nil {
			return nil, err
		}
		for _, a := range d.attributes {
			if name := string(a.name); !slices.Contains(declared[name], a.typ) {
				declared[name] = append(declared[name], a.typ)
			}
		}
	}
	return declared, it.Err()
}

// parseTime reads a time of a filter.
func parseTime(text string, now time.Time) (int64, bool) {
	t, err := event.ParsePast(text, now)
	return t.UnixNano(), err == nil && t.Year() > 1700 && t.Year() < 2200
}
