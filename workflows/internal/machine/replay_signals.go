package machine

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// Taking a signal leaves no event in the history. New code could therefore pass a signal to a step that has
// finished, or pass it to a second step. So the last event of each call of the code records how many signals of each
// name the code has taken (ids.Taken), and a replay compares these counts.
//
// A run is paused at any difference. A run with older rules is paused only if a finished call's input
// has changed too, and only counts that an event states are compared, because earlier releases recorded none.

// maxTakenNames limits the number of signal names whose counts a run records, so that they fit one attribute.
const maxTakenNames = 256

// takenSignals counts the signals that the workflow's code has taken, by the checksum of their name.
type takenSignals struct {
	names    map[uint32]string
	counts   map[uint32]int
	recorded map[uint32]int // the counts in the history, and in the records that wait for their commit
	changed  bool           // counts may differ from recorded
	// ahead has the counts that a replay has read, but that belong to inputs which the code has not got yet.
	ahead []recordedTaken
	// differs is the first difference in a run with older rules.
	differs *run.Divergence
}

type recordedTaken struct {
	ids.Taken
	at event.Revision
}

func (t *takenSignals) take(name string) {
	if t.counts == nil {
		t.counts = map[uint32]int{}
		t.names = map[uint32]string{}
	}
	sum := ids.NameSum(name)
	t.counts[sum]++
	t.names[sum] = name
	t.changed = true
}

func (t *takenSignals) read(e *event.Recorded) {
	for _, count := range ids.TakenOf(&e.Event) {
		t.ahead = append(t.ahead, recordedTaken{count, e.Revision})
	}
}

func (t *takenSignals) note(count ids.Taken) {
	if t.recorded == nil {
		t.recorded = map[uint32]int{}
	}
	t.recorded[count.Name] = count.Count
}

// cut is called when a replay reaches a reset, which may have removed the latest counts. The run records all counts
// again.
func (t *takenSignals) cut(at event.Revision) {
	t.ahead = slices.DeleteFunc(t.ahead, func(r recordedTaken) bool { return r.at < at })
	t.recorded = nil
	t.changed = true
}

// unrecordedTaken returns the counts that the history must still get.
func (box *inbox) unrecordedTaken() (counts []ids.Taken) {
	t := &box.taken
	if !t.changed || !box.rules.hashed() {
		return nil
	}
	room := maxTakenNames - len(t.recorded)
	for _, name := range slices.Sorted(maps.Keys(t.counts)) {
		was, known := t.recorded[name]
		if was == t.counts[name] || !known && room <= 0 {
			continue
		}
		if !known {
			room--
		}
		counts = append(counts, ids.Taken{Name: name, Count: t.counts[name]})
	}
	return counts
}

// needsEventForTaken reports whether a call of the code has taken signals, and has no record to carry the counts. That
// happens if the history has its inputs already, such as the signals that came with the run's start.
func (box *inbox) needsEventForTaken(records []run.Record) bool {
	return lastEventOf(records) == nil && box.outcome.end == nil && box.rules.version() >= replayrules.Defaults07 && len(box.unrecordedTaken()) > 0
}

// recordTaken adds the changed counts to the last of the records that describe a call of the workflow's code.
func (box *inbox) recordTaken(records []run.Record) {
	last := lastEventOf(records)
	if last == nil {
		return
	}
	for _, count := range box.unrecordedTaken() {
		box.taken.note(count)
		last.AddWords(count.String())
	}
	box.taken.changed = false
}

// compareTaken is called when a replay has given the code all inputs before the next one, which is zero at the
// history's end. It compares the counts of signals with the counts that these inputs record.
func (box *inbox) compareTaken(next recorded) {
	t := &box.taken
	var stated []uint32
	for len(t.ahead) > 0 && (next.kind == "" || t.ahead[0].at < next.revision) {
		if r := t.ahead[0]; !box.replay.followsRetriedFailure(r.at) {
			t.note(r.Taken)
			stated = append(stated, r.Name)
		}
		t.ahead = t.ahead[1:]
	}
	if box.outcome.halt != nil || !box.calls.inputs.protection.on && !box.calls.inputs.strict {
		return
	}
	exact := box.rules.version() >= replayrules.Defaults07
	if atRest := next.kind == "" && box.replay.rests && box.outcome.endAt == 0; exact && (len(stated) > 0 || atRest) {
		stated = slices.Sorted(maps.Keys(t.recorded))
	}
	i := slices.IndexFunc(stated, func(name uint32) bool { return t.counts[name] != t.recorded[name] })
	if i < 0 || t.differs != nil {
		return
	}
	t.differs = box.otherCount(stated[i])
	if exact {
		box.outcome.fail(&Fault{reason: reasonDivergence, details: t.differs, err: t.differs})
	}
}

func (box *inbox) otherCount(sum uint32) *run.Divergence {
	name := box.taken.names[sum]
	if i := slices.IndexFunc(box.unread, func(s run.SignalReceived) bool { return ids.NameSum(s.Name) == sum }); i >= 0 {
		name = box.unread[i].Name
	}
	return &run.Divergence{
		Revision: box.replay.played, Input: run.InputMoved,
		Recorded: fmt.Sprintf("that the code took %s named %q", plural.Count(box.taken.recorded[sum], "signal"), name),
		Asked:    fmt.Sprint(box.taken.counts[sum], " of these signals"),
	}
}
