package runop

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// RetryPlan turns a reset into a retry. It says how the run's unfinished work continues in the new run. It is encoded
// in ResetRun.retry. The protobuf fields are:
//
//	1 flags | 2 repeated work: 1 seq, 2 mode, 3 value, 4 child, 5 close policy, 6 ResetRun of the child, 7 selector |
//	3 repeated entry: 1 kind, 2 data
type RetryPlan struct {
	Flags   uint64
	Work    []KeptWork
	Entries []rows.Entry // inputs for the new run, from the discarded end of the history, oldest first
}

const (
	planIsRetry   = 1 << iota // always set, so that no plan is empty
	PlanNewRules              // the plan discards a failure other than a failed step attempt
	PlanCanceling             // the kept history has a cancel
)

// KeptWork is a timer, child or other operation that was unfinished at the point from which a retried run continues.
type KeptWork struct {
	Seq, Mode, Value uint64
	// Selector is a hash of the conditions of a wait for an event (see waits.SelectorOf). It is set only if the event
	// has arrived. Value is then the position after which the wait began.
	Selector uint64
	// These fields describe a child that continues: its number, what happens to it when its parent ends, and its own
	// retry if it has ended.
	Child, OnClose uint64
	Retry          *Reset
}

// The values of KeptWork.Mode say what happens when the code of the retried run asks for the operation again.
const (
	KeptAsIs    = iota + 1 // nothing happens: the run already has the outcome, or the child continues
	KeptTimer              // the timer is due at the time Value
	KeptWait               // the wait matches events after the position Value
	KeptUnbegun            // the child begins at the time Value plus its delay
	KeptAfresh             // the child starts with new effect ids, unless the earlier child completes
)

// carriedKinds holds the kinds of inputs that a retry may give to the new run.
var carriedKinds = map[string]bool{
	run.KindStepResolved: true, run.KindTimerFired: true, run.KindResponse: true, run.KindEvent: true,
	run.KindChildCompleted: true, run.KindChildFailed: true, run.KindSendCompleted: true,
	run.KindSendFailed: true, run.KindUpdate: true, run.KindCancelRequested: true,
}

// Encode returns the edri.v1.ResetRun.
func (o *Reset) Encode() []byte {
	b := wire.AppendUint(wire.AppendBytes(nil, 1, o.ID), 2, o.Number)
	b = wire.AppendBool(wire.AppendBytes(wire.AppendUint(b, 3, o.Revision), 4, o.Reason), 5, o.Drop)
	for _, s := range o.Signals {
		b = wire.AppendMessage(b, 6, wire.AppendBytes(wire.AppendBytes(nil, 1, s.Name), 2, s.Input))
	}
	b = wire.AppendUint(b, 7, o.Through)
	for _, revision := range o.Failures {
		b = wire.AppendUint(b, 8, revision)
	}
	for _, child := range o.Children {
		b = wire.AppendBytes(b, 9, child)
	}
	b = wire.AppendBytes(b, 10, o.Attributes)
	if o.Retry != nil {
		b = wire.AppendBytes(b, 11, o.Retry.encode())
	}
	b = wire.AppendBytes(wire.AppendBytes(b, 12, o.Spawns), 13, o.Decisions.encode())
	for _, risk := range o.Accept.Names() {
		b = wire.AppendBytes(b, 14, risk)
	}
	return b
}

func (p *RetryPlan) encode() []byte {
	b := wire.AppendUint(nil, 1, p.Flags|planIsRetry)
	for _, k := range p.Work {
		var m []byte
		for i, v := range [...]uint64{k.Seq, k.Mode, k.Value, k.Child, k.OnClose} {
			m = wire.AppendUint(m, uint32(i+1), v)
		}
		if k.Retry != nil {
			m = wire.AppendBytes(m, 6, k.Retry.Encode())
		}
		b = wire.AppendMessage(b, 2, wire.AppendUint(m, 7, k.Selector))
	}
	for _, e := range p.Entries {
		b = wire.AppendMessage(b, 3, wire.AppendBytes(wire.AppendBytes(nil, 1, e.Kind), 2, e.Data))
	}
	return b
}

// decodePlan decodes the RetryPlan in the current protobuf field. A plan contains the plans of the run's children, so
// the function limits the depth of nesting.
func decodePlan(field *wire.Fields, depth int) *RetryPlan {
	var b []byte
	field.SetBytes(&b)
	if depth > limits.MaxAncestors {
		field.Failf("retry: has more than %d levels of children", limits.MaxAncestors)
		return nil
	}
	if len(b) == 0 {
		return nil
	}
	p := new(RetryPlan)
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
			f.SetUint64(&p.Flags)
		case f.Number == 2 && f.WantBytes():
			k, err := decodeKept(f.Bytes, depth)
			f.Fail(err)
			p.Work = append(p.Work, k)
		case f.Number == 3 && f.WantBytes():
			pair, err := decodeSignal(f.Bytes) // An entry has the same two fields as a signal.
			f.Fail(err)
			p.Entries = append(p.Entries, rows.Entry{Kind: pair.Name, Data: pair.Input})
		default:
			f.Unknown()
		}
	}
	field.Fail(f.Err())
	return p
}

func decodeKept(b []byte, depth int) (KeptWork, error) {
	var k KeptWork
	numbers := [...]*uint64{&k.Seq, &k.Mode, &k.Value, &k.Child, &k.OnClose}
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number >= 1 && int(f.Number) <= len(numbers):
			f.SetUint64(numbers[f.Number-1])
		case f.Number == 6 && f.WantBytes():
			child, err := decodeResetAt(f.Bytes, depth+1)
			f.Fail(err)
			k.Retry = &child
		case f.Number == 7:
			f.SetUint64(&k.Selector)
		default:
			f.Unknown()
		}
	}
	return k, f.Err()
}

func checkPlan(p *RetryPlan) error {
	if p == nil {
		return nil
	}
	if len(p.Work) > limits.MaxOpen || len(p.Entries) > limits.MaxEvents {
		return check.Invalid("retry: has more work than a run can have")
	}
	last := uint64(0)
	for _, k := range p.Work {
		if k.Seq <= last || k.Mode < KeptAsIs || k.Mode > KeptAfresh || k.OnClose > CloseDefault || int64(k.Value) < 0 {
			return check.Invalid("retry: operation %d is not valid", k.Seq)
		}
		last = k.Seq
		if k.Retry == nil {
			continue
		}
		if k.Retry.Retry == nil || k.Child == 0 || k.Retry.Number != k.Child {
			return check.Invalid("retry: operation %d does not retry its child", k.Seq)
		}
		if err := CheckReset(*k.Retry); err != nil {
			return err
		}
	}
	for _, e := range p.Entries {
		if !carriedKinds[string(e.Kind)] || len(e.Data) > event.MaxDataBytes || !jsonread.Members(e.Data, func(_, _ jsonread.Value) {}) {
			return check.Invalid("retry: an entry of kind %+q is not valid", e.Kind)
		}
	}
	return nil
}

// SpawnBytes is the length of the hash that SpawnOf returns.
const SpawnBytes = 8

// SpawnOf returns a short hash that identifies a spawn by its workflow and run id. A spawn is an independent run that
// another run starts.
func SpawnOf(typ, id string) string {
	sum := ids.Sum("spawn", event.Epoch{}, []byte(typ), []byte(id))
	return string(sum[:SpawnBytes])
}
