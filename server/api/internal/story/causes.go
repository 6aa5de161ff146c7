package story

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
)

// causes adds the chosen event and the chain of its causes.
func (s *search) causes(e *entry) error {
	linked := map[event.Position]*entry{} // the events of the correlations that were read
	for steps := 0; ; steps++ {
		cause, err := s.causeOf(e, linked)
		if err != nil {
			return err
		}
		s.story.Events = append(s.story.Events, Event{Position: e.position, Parent: cause, steps: steps})
		if cause == 0 || cause >= e.position || !s.spend(2, 0) {
			return nil
		}
		if e = linked[cause]; e == nil {
			if e, err = s.get(cause); err != nil {
				return err
			}
		}
		if e == nil {
			s.story.DeletedCause = cause
		}
		if e == nil || e.hidden {
			return nil
		}
	}
}

// causeOf returns the cause of an event, 0 if none is found.
func (s *search) causeOf(e *entry, linked map[event.Position]*entry) (event.Position, error) {
	switch {
	case e.cause != 0:
		return e.cause, nil
	case e.child:
		return s.starter(e)
	case e.correlation == "":
		return s.nearby(e)
	case e.kind == run.KindStarted && e.before == 0:
		return 0, nil
	}
	if may, err := s.mayBeCaused(e); !may || err != nil {
		return 0, err
	}
	if linked[e.position] == nil {
		list, err := s.correlated(log.Query{Correlation: e.correlation, To: e.position, Reverse: true})
		if err != nil {
			return 0, err
		}
		l := newLinker()
		for _, e := range slices.Backward(list) {
			l.add(e)
			linked[e.position] = e
		}
	}
	if own := linked[e.position]; own != nil && own.cause != 0 {
		return own.cause, nil
	}
	if cause, err := s.nearby(e); cause != 0 || err != nil || !e.wantsRoot() {
		return cause, err
	}
	return s.rootOf(e, linked)
}

// nearby returns the event that a causationid names, if it stands shortly before.
func (s *search) nearby(e *entry) (event.Position, error) {
	if e.causation == "" {
		return 0, nil
	}
	cause, _, err := s.withID(e.causation, e.position)
	return cause, err
}

// rootOf returns the event without a correlation id whose id is the correlation id of e. It stands shortly
// before e, or before the first event of the correlation.
func (s *search) rootOf(e *entry, linked map[event.Position]*entry) (event.Position, error) {
	first := e.position
	for p, other := range linked {
		if other.correlation == e.correlation {
			first = min(first, p)
		}
	}
	for _, before := range []event.Position{e.position, first} {
		if root, correlation, err := s.withID(e.correlation, before); root != 0 && correlation == 0 || err != nil {
			return root, err
		}
	}
	return 0, nil
}

// mayBeCaused spares most events the read of their correlation: without a causationid, only a run can have
// made an event, and then the event before it is of the same entry and correlation.
func (s *search) mayBeCaused(e *entry) (bool, error) {
	if e.kind != "" || e.causation != "" {
		return true, nil
	}
	before, err := s.get(e.position - 1)
	return before != nil && before.stamp == e.stamp && before.correlation == e.correlation, err
}

// childWithin is how far a child's first event is from its parent's child.started. The end of an earlier
// run with the child's id may stand between them.
const childWithin = 2

// starter returns the event by which a parent started a child.
func (s *search) starter(child *entry) (event.Position, error) {
	for back := event.Position(1); back <= childWithin && back < child.position; back++ {
		e, err := s.get(child.position - back)
		if err != nil {
			return 0, err
		}
		if e != nil && e.kind == run.KindChildStarted && e.stamp == child.stamp {
			return e.position, nil
		}
	}
	return 0, nil
}
