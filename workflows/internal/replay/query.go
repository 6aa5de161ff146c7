package replay

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Answer answers a query from a separate replay of the run, which it then discards.
func (p *Replayer) Answer(def *machine.Definition, q *run.Query) (json.RawMessage, *run.Error) {
	of := q.Run
	of.Rules = of.ReplayRules()
	if q.Name == replayrules.TrialQuery && len(q.Input) > 0 {
		return p.answerTrial(def, of, q.Input)
	}
	if q.Name == replayrules.RepairQuery && len(q.Input) > 0 {
		return p.answerRepair(def, of, q)
	}
	now := p.Clock.Now()
	m := machine.New(def, of, p.Config)
	result, err := p.answerAt(m, q, now)
	if !m.Status().ReadClock || q.Name == run.QueryOpenSteps {
		return result, err
	}
	// The workflow's code has read a time that is not recorded, and the real run will read a different time. So
	// replay again with another clock value, and answer the query only if both replays give the same result.
	other, otherErr := p.answerAt(machine.New(def, of, p.Config), q, now.Add(otherTime))
	if !bytes.Equal(result, other) || (err == nil) != (otherErr == nil) {
		return nil, &run.Error{Type: replayrules.TooEarly}
	}
	return result, err
}

// otherTime is an offset that changes every field of a timestamp, from the year to the nanosecond.
const otherTime = 400*24*time.Hour + time.Hour + time.Minute + 1_001_001_001

// answerAt replays a run in m, and answers a query. The workflow's code sees the given time for inputs that it has
// not handled before.
func (p *Replayer) answerAt(m *machine.Machine, q *run.Query, now time.Time) (json.RawMessage, *run.Error) {
	defer m.Close()
	p.Replays.Add(1)
	if err := p.loadRepairs(m, &q.Run); err != nil {
		return nil, run.ToError(err)
	}
	if err := m.Replay(p.Cluster.History(p.Base, q.Run.ID, q.Run.History), now); err != nil {
		return nil, run.ToError(err)
	}
	m.PreviewEntries(q.Entries, now)
	if m.Status().Fault != nil {
		return nil, run.ToError(m.Status().Fault.Err())
	}
	return m.Respond(q.Name, q.Input)
}
