package repair

import (
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// storedIDs has the calls whose ids a history stores. A step that is under way has no other trace in the history.
type storedIDs struct {
	nameSums map[uint64]uint32 // by sequence number
	names    map[uint32]string // of steps, by ids.NameSum
}

func (s *storedIDs) add(e *event.Event) {
	if s.names == nil {
		s.nameSums, s.names = map[uint64]uint32{}, map[uint32]string{}
	}
	for call := range ids.CallsOf(e) {
		s.nameSums[call.Seq] = call.Name
	}
	for _, name := range ids.NamesOf(e) {
		s.names[ids.NameSum(name)] = name
	}
}

// underWay returns the steps that have an id but no event yet. It reports false if there may be further such steps,
// because the history does not spell out their names, or stores no ids.
func (w *openWork) underWay() (steps []*operation, isComplete bool) {
	isComplete = len(w.stored.nameSums) > 0
	for _, seq := range slices.Sorted(maps.Keys(w.stored.nameSums)) {
		switch name, ok := w.stored.names[w.stored.nameSums[seq]]; {
		case w.ops[seq] != nil:
		case ok:
			steps = append(steps, &operation{seq: seq, sort: sortStep, name: name})
		default:
			isComplete = false
		}
	}
	return steps, isComplete
}

// listUnderWay adds the steps that are under way to the calls that a reset gives new effect ids.
func (p *planner) listUnderWay(open *openWork, mayHaveSteps bool) {
	steps, isComplete := open.underWay()
	for _, step := range steps {
		p.repeats("step %s, which had not finished", step.name)
		if p.ask.reset != nil {
			p.runsAgain(step.name, true)
		}
	}
	if !isComplete && mayHaveSteps {
		p.repeats("any step that was under way and has no result yet")
	}
}
