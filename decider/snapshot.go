package decider

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

// snapshotEvery is the number of events after which a new snapshot is due.
const snapshotEvery = 100

// snapshot is the value of a stream's key. The package's comment explains it.
type snapshot struct {
	Code     string          `json:"code,omitempty"`
	Shape    string          `json:"shape"`
	Revision event.Revision  `json:"revision"`
	Position event.Position  `json:"position"`
	State    json.RawMessage `json:"state"`
	Shared   json.RawMessage `json:"shared,omitempty"`
	Others   []*snapshot     `json:"others,omitempty"`
	commandIDs
}

// starts returns the snapshots from which a load may begin, the best first. nil stands for the initial state.
// So a snapshot of other code is used only if events before it were deleted, and then the oldest that works.
func (d *Decider[S, C, E]) starts(key *snapshotKey) []*snapshot {
	var own, others []*snapshot
	for _, s := range key.snapshots {
		if s.Code == d.code() {
			own = append(own, s)
		} else {
			others = append(others, s)
		}
	}
	slices.Reverse(others)
	return append(append(own, nil), others...)
}

// restore sets a to a snapshot. It returns false if the snapshot has another shape of state.
func (d *Decider[S, C, E]) restore(a *aggregate[S], s *snapshot) bool {
	var state S
	if s.Shape != d.shape() || json.Unmarshal(s.State, &state) != nil {
		return false
	}
	// The initial state does not show all fields, such as those of a list's items.
	if again, err := json.Marshal(&state); err != nil || digestOf(again) != digestOf(s.State) {
		return false
	}
	if s.Code == d.code() && !shareAgain(&state, s.Shared) {
		return false
	}
	a.Aggregate = Aggregate[S]{State: state, Revision: s.Revision, Position: s.Position}
	a.saved, a.ids = s.Revision, s.commandIDs
	return true
}

// takeDueSnapshot keeps a's state for saveDueSnapshot, if a stream with this last revision needs a new snapshot.
func (d *Decider[S, C, E]) takeDueSnapshot(a *aggregate[S], last event.Revision) {
	if a.key == nil || last < a.saved+snapshotEvery {
		return
	}
	var err error
	if a.due, err = d.encodeSnapshot(a); err != nil {
		a.key.warn(err)
	}
}

func (a *aggregate[S]) saveDueSnapshot(ctx context.Context) {
	if a.due != nil {
		a.key.save(ctx, *a.due)
		a.due = nil
	}
}

func (d *Decider[S, C, E]) encodeSnapshot(a *aggregate[S]) (*snapshot, error) {
	state, err := marshal("the state for a snapshot", &a.State, lossless.SameType)
	if err == nil {
		err = checkOmitted(reflect.ValueOf(&a.State))
	}
	if err != nil {
		return nil, err
	}
	return &snapshot{
		Code: d.code(), Shape: d.shape(), Revision: a.Revision, Position: a.Position,
		State: state, Shared: findShared(&a.State), commandIDs: a.ids.trimmed(),
	}, nil
}

func (d *Decider[S, C, E]) shape() string {
	initial, _ := json.Marshal(new(d.initial())) // encodeSnapshot reports a state that has no JSON
	return digestOf(initial)
}
