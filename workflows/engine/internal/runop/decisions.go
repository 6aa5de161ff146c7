package runop

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Decisions protects a retry or reset against an outdated plan. It records whether the run was dismissed or canceled
// when the plan was made. The state machine refuses the plan if that has changed. Decisions also says what happens to
// the run's updates and to its unfinished work.
//
// It is encoded in ResetRun.decisions. The protobuf fields are:
//
//	1 always true | 2 dismissed | 3 canceling | 4 repeated reopened | 5 repeated dropped | 6 older |
//	7 only compensations | 8 repeated open wait: 1 seq, 3 value | 9 repeated answered
type Decisions struct {
	Dismissed, Canceling bool
	Older                bool     // the person accepts that the id has had later runs
	Reopened             []string // ids of updates that the new run answers again
	Dropped              []string // ids of updates that the new run does not have
	// OnlyCompensations says that a reset discards no call except compensations. It needs feature.UnfinishedStays.
	OnlyCompensations bool
	// OpenWaits has the waits for events that a reset asks for again. Each keeps the position in its field Value. It needs
	// feature.ResetKeepsWaits.
	OpenWaits []KeptWork
	// Answered has the numbers of the operations that the new run asks for although it has their outcomes. They must not
	// start again. It needs feature.ResetKeepsWaits.
	Answered []uint64
}

func (d *Decisions) encode() []byte {
	if d == nil {
		return nil
	}
	b := wire.AppendBool(wire.AppendBool(wire.AppendBool(nil, 1, true), 2, d.Dismissed), 3, d.Canceling)
	for _, id := range d.Reopened {
		b = wire.AppendBytes(b, 4, id)
	}
	for _, id := range d.Dropped {
		b = wire.AppendBytes(b, 5, id)
	}
	for _, k := range d.OpenWaits {
		b = wire.AppendMessage(b, 8, wire.AppendUint(wire.AppendUint(nil, 1, k.Seq), 3, k.Value))
	}
	for _, seq := range d.Answered {
		b = wire.AppendUint(b, 9, seq)
	}
	return wire.AppendBool(wire.AppendBool(b, 6, d.Older), 7, d.OnlyCompensations)
}

// Check refuses a retry or reset if the run was dismissed or canceled after the node had planned it. The node then
// plans again.
func (d *Decisions) Check(r *rows.Run) error {
	if d != nil && (d.Dismissed != r.Marked(rows.MarkDismissed) || d.Canceling != r.Is(rows.FlagCanceling)) {
		return event.Errorf(event.CodeRevisionConflict, "run %s was dismissed or canceled since its repair was planned", r.Name())
	}
	return nil
}

// LevelOfReset returns the feature level that a retry or reset needs. It includes the retries of children.
func LevelOfReset(o Reset) uint32 {
	if o.Decisions != nil && o.Decisions.OnlyCompensations {
		return feature.UnfinishedStays
	}
	if o.Decisions != nil && len(o.Decisions.OpenWaits)+len(o.Decisions.Answered) > 0 {
		return feature.ResetKeepsWaits
	}
	level := uint32(feature.First)
	if o.Retry != nil {
		for _, work := range o.Retry.Work {
			if work.Retry != nil {
				level = max(level, LevelOfReset(*work.Retry))
			}
		}
	}
	return level
}

func decodeDecisions(field *wire.Fields) *Decisions {
	var b []byte
	field.SetBytes(&b)
	d := new(Decisions)
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
		case f.Number == 2:
			f.SetBool(&d.Dismissed)
		case f.Number == 3:
			f.SetBool(&d.Canceling)
		case f.Number == 4 && f.WantBytes():
			d.Reopened = append(d.Reopened, string(f.Bytes))
		case f.Number == 5 && f.WantBytes():
			d.Dropped = append(d.Dropped, string(f.Bytes))
		case f.Number == 6:
			f.SetBool(&d.Older)
		case f.Number == 7:
			f.SetBool(&d.OnlyCompensations)
		case f.Number == 8 && f.WantBytes():
			k, err := decodeKept(f.Bytes, limits.MaxAncestors)
			f.Fail(err)
			d.OpenWaits = append(d.OpenWaits, k)
		case f.Number == 9:
			var seq uint64
			f.SetUint64(&seq)
			d.Answered = append(d.Answered, seq)
		default:
			f.Unknown()
		}
	}
	if len(d.Reopened)+len(d.Dropped) > limits.MaxEvents {
		f.Failf("decisions: has more updates than a run can have")
	}
	if max(len(d.OpenWaits), len(d.Answered)) > limits.MaxOpen {
		f.Failf("decisions: has more open operations than a run can have")
	}
	field.Fail(f.Err())
	return d
}
