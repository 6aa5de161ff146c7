package decider

import (
	"context"
	"encoding/json"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
)

// snapshotEvery is the number of events after which a command saves a new snapshot.
const snapshotEvery = 100

// snapshot is the value of a stream's key. The package's comment explains it.
type snapshot struct {
	Shape    string          `json:"shape"`
	Revision event.Revision  `json:"revision"`
	Position event.Position  `json:"position"`
	State    json.RawMessage `json:"state"`
	commandIDs
}

// readSnapshot returns a zero snapshot if there is none. Only the events of the returned epoch may be added to it.
func (d *Decider[S, C, E]) readSnapshot(ctx context.Context, c cluster, stream string) (s snapshot, epoch event.Epoch, err error) {
	if d.Snapshots == "" {
		return s, epoch, nil
	}
	if epoch, err = c.Epoch(ctx); err != nil {
		return s, epoch, err
	}
	key, err := c.Bucket(d.Snapshots).Get(ctx, stream, client.KeyReadOptions{})
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return s, epoch, err
	}
	if json.Unmarshal(key.Value, &s) != nil {
		return snapshot{}, epoch, nil
	}
	return s, epoch, nil
}

// restore sets a to a snapshot, unless that belongs to another history or has another shape of state.
// last is the stream's revision.
func (d *Decider[S, C, E]) restore(a *aggregate[S], s snapshot, last event.Revision) {
	if s.Revision == 0 || s.Revision >= last || s.Shape != d.shape() {
		return
	}
	var state S
	if json.Unmarshal(s.State, &state) != nil {
		return
	}
	// The initial state does not show all fields, such as those of a list's items.
	if again, err := json.Marshal(&state); err != nil || digestOf(again) != digestOf(s.State) {
		return
	}
	a.Aggregate = Aggregate[S]{State: state, Revision: s.Revision, Position: s.Position}
	a.saved, a.ids = s.Revision, s.commandIDs
}

func (d *Decider[S, C, E]) encodeSnapshot(a *aggregate[S]) ([]byte, error) {
	state, err := marshal("the state for a snapshot", &a.State, lossless.SameType)
	if err != nil {
		return nil, err
	}
	return json.Marshal(snapshot{d.shape(), a.Revision, a.Position, state, a.ids.trimmed()})
}

func (d *Decider[S, C, E]) shape() string {
	initial, _ := json.Marshal(new(d.initial())) // encodeSnapshot reports a state that has no JSON
	return digestOf(initial)
}
