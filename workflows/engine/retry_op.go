package engine

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// retryPlan makes a reset a retry: it says how the open work goes on. It is ResetRun.retry, in protobuf:
//
//	1 flags | 2 repeated work: 1 seq, 2 mode, 3 value, 4 child, 5 close policy, 6 ResetRun of the child, 7 selector |
//	3 repeated entry: 1 kind, 2 data
type retryPlan struct {
	flags   uint64
	work    []keptWork
	entries []entry // what has happened since the cut, oldest first
}

const (
	planIsRetry   = 1 << iota // always set, so that no plan is empty
	planNewRules              // it forgets a failure that is not of a step's attempt
	planCanceling             // the kept history has a cancel
)

// keptWork is an operation that was open at the cut.
type keptWork struct {
	seq, mode, value uint64
	// Of a wait whose event has come: see selectorOf. It was for events after the position value.
	selector uint64
	// Of a child that goes on: its number, and its own retry if it has ended.
	child, onClose uint64
	retry          *resetOp
}

// Modes say what happens when the code asks for the operation again.
const (
	keptAsIs    = iota + 1 // nothing: its end is in the inbox, or it is a child that goes on
	keptTimer              // it is due at value
	keptWait               // it is for events after the position value
	keptUnbegun            // the child begins when its delay has passed since value
	keptAfresh             // the child starts with a fresh key, unless the earlier one completes
)

// carriedKinds are the entries that a plan may have.
var carriedKinds = map[string]bool{
	workflows.KindStepResolved: true, workflows.KindTimerFired: true, workflows.KindResponse: true, workflows.KindEvent: true,
	workflows.KindChildCompleted: true, workflows.KindChildFailed: true, workflows.KindSendCompleted: true,
	workflows.KindSendFailed: true, workflows.KindUpdate: true, workflows.KindCancelRequested: true,
}

// encode returns the edri.v1.ResetRun.
func (o *resetOp) encode() []byte {
	b := wire.AppendUint(wire.AppendBytes(nil, 1, o.id), 2, o.number)
	b = wire.AppendBool(wire.AppendBytes(wire.AppendUint(b, 3, o.revision), 4, o.reason), 5, o.drop)
	for _, s := range o.signals {
		b = wire.AppendMessage(b, 6, wire.AppendBytes(wire.AppendBytes(nil, 1, s.name), 2, s.input))
	}
	b = wire.AppendUint(b, 7, o.through)
	for _, revision := range o.failures {
		b = wire.AppendUint(b, 8, revision)
	}
	for _, child := range o.children {
		b = wire.AppendBytes(b, 9, child)
	}
	b = wire.AppendBytes(b, 10, o.attributes)
	if o.retry != nil {
		b = wire.AppendBytes(b, 11, o.retry.encode())
	}
	return wire.AppendBytes(wire.AppendBytes(b, 12, o.spawns), 13, o.decisions.encode())
}

func (p *retryPlan) encode() []byte {
	b := wire.AppendUint(nil, 1, p.flags|planIsRetry)
	for _, k := range p.work {
		var m []byte
		for i, v := range [...]uint64{k.seq, k.mode, k.value, k.child, k.onClose} {
			m = wire.AppendUint(m, uint32(i+1), v)
		}
		if k.retry != nil {
			m = wire.AppendBytes(m, 6, k.retry.encode())
		}
		b = wire.AppendMessage(b, 2, wire.AppendUint(m, 7, k.selector))
	}
	for _, e := range p.entries {
		b = wire.AppendMessage(b, 3, wire.AppendBytes(wire.AppendBytes(nil, 1, e.kind), 2, e.data))
	}
	return b
}

// decodePlan reads the plan in a field. depth counts the plans around it.
func decodePlan(field *wire.Fields, depth int) *retryPlan {
	var b []byte
	field.SetBytes(&b)
	if depth > maxAncestors {
		field.Failf("retry: has more than %d levels of children", maxAncestors)
		return nil
	}
	if len(b) == 0 {
		return nil
	}
	p := new(retryPlan)
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
			f.SetUint64(&p.flags)
		case f.Number == 2 && f.WantBytes():
			k, err := decodeKept(f.Bytes, depth)
			f.Fail(err)
			p.work = append(p.work, k)
		case f.Number == 3 && f.WantBytes():
			pair, err := decodeSignal(f.Bytes) // which has the same two fields
			f.Fail(err)
			p.entries = append(p.entries, entry{kind: pair.name, data: pair.input})
		default:
			f.Unknown()
		}
	}
	field.Fail(f.Err())
	return p
}

func decodeKept(b []byte, depth int) (keptWork, error) {
	var k keptWork
	numbers := [...]*uint64{&k.seq, &k.mode, &k.value, &k.child, &k.onClose}
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number >= 1 && int(f.Number) <= len(numbers):
			f.SetUint64(numbers[f.Number-1])
		case f.Number == 6 && f.WantBytes():
			child, err := decodeResetAt(f.Bytes, depth+1)
			f.Fail(err)
			k.retry = &child
		case f.Number == 7:
			f.SetUint64(&k.selector)
		default:
			f.Unknown()
		}
	}
	return k, f.Err()
}

func checkPlan(p *retryPlan) error {
	if p == nil {
		return nil
	}
	if len(p.work) > maxOpen || len(p.entries) > maxEvents {
		return invalid("retry: has more work than a run can have")
	}
	last := uint64(0)
	for _, k := range p.work {
		if k.seq <= last || k.mode < keptAsIs || k.mode > keptAfresh || k.onClose > closeAbandon || int64(k.value) < 0 {
			return invalid("retry: operation %d is not valid", k.seq)
		}
		last = k.seq
		if k.retry == nil {
			continue
		}
		if k.retry.retry == nil || k.child == 0 || k.retry.number != k.child {
			return invalid("retry: operation %d does not retry its child", k.seq)
		}
		if err := checkReset(*k.retry); err != nil {
			return err
		}
	}
	for _, e := range p.entries {
		if !carriedKinds[string(e.kind)] || len(e.data) > event.MaxDataBytes || !members(e.data, func(_, _ jsonValue) {}) {
			return invalid("retry: an entry of kind %+q is not valid", e.kind)
		}
	}
	return nil
}

// rightsToReset returns the right to control a run, and the rights to continue its children.
func rightsToReset(v *core.View, o resetOp) ([]core.Right, error) {
	rights, err := onRun(core.Control, v, o.target)
	if o.retry == nil || err != nil {
		return rights, err
	}
	more, err := rightsToContinue(v, &o)
	return append(rights, more...), err
}

// rightsToContinue returns the rights to the ended children of a retry. Who controls a run may let its children
// go on, since a reset would even repeat them. But any caller can write a plan. So one that gives a child
// data needs the right to control that child.
func rightsToContinue(v *core.View, o *resetOp) (rights []core.Right, err error) {
	for _, k := range o.retry.work {
		if k.retry == nil {
			continue
		}
		child, err := findRun(v, k.retry.target)
		if err != nil {
			return rights, err
		}
		right := rightToRun(core.Control, string(child.typ), string(k.retry.id), k.child)
		switch {
		case child.parent == 0 || child.parent != o.number:
			rights = append(rights, right)
		case givesData(k.retry):
			right.Missing = nil // the parent's history names it
			rights = append(rights, right)
		}
		more, err := rightsToContinue(v, k.retry)
		rights = append(rights, more...)
		if err != nil {
			return rights, err
		}
	}
	return rights, nil
}

// givesData reports whether a retry gives its run results, events, signals or attributes.
func givesData(o *resetOp) bool {
	hasData := func(e entry) bool { return string(e.kind) != workflows.KindTimerFired }
	return len(o.signals)+len(o.children)+len(o.attributes) > 0 || slices.ContainsFunc(o.retry.entries, hasData)
}
