package engine

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// on returns the right to do something to the runs of a workflow.
func on(verb core.Verb, typ []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Workflows, Name: string(typ)}}
}

// onRun is on for an operation that names a run.
func onRun(verb core.Verb, v *core.View, t target) ([]core.Right, error) {
	r, err := findRun(v, t)
	if err != nil {
		return nil, err
	}
	right := rightToRun(verb, string(r.typ), string(t.id), t.number)
	if t.number != 0 {
		return []core.Right{right}, nil
	}
	return core.Found(right), nil
}

// signalsStarted returns the rights to signal a run that an earlier operation of the commit starts; nil: that
// operation does not. If apply finds a run of another workflow, byID refuses it.
func signalsStarted[T interface{ Named() target }](v *core.View, o T, earlier uint32, body []byte) []core.Right {
	t := o.Named()
	if earlier != ops.StartRun || t.number != 0 || !v.DefersRights() {
		return nil
	}
	start, err := decodeStart(body)
	if err != nil || string(start.id) != string(t.id) {
		return nil
	}
	return core.Found(on(core.Signal, start.typ)[0])
}

// Named returns the run that an operation names.
func (t target) Named() target { return t }

// byID wraps an operation whose rights are those of onRun. If it names no number, a run of another
// workflow may have taken the id since the rights were checked.
func byID[T interface{ Named() target }](verb core.Verb, do func(*execution, T) ([]byte, error)) func(*execution, T) ([]byte, error) {
	return func(x *execution, o T) ([]byte, error) {
		if t, granted := o.Named(), x.tx.Granted(); t.number == 0 && len(granted) > 0 {
			r, err := x.find(t)
			if err == nil && !granted.Allows(verb, core.Workflows, string(r.typ)) {
				return nil, event.Errorf(event.CodeCheckFailed, "the id %s has gone to a run of another workflow since the rights were checked", t.id)
			}
		}
		return do(x, o)
	}
}

// verbTo returns what a start does to the last run of its id. To use that run, to be refused because
// of it, or to take its id, a caller must be allowed to start runs of its workflow.
func verbTo(o *startOp, running, child bool) core.Verb {
	switch {
	case running && o.conflict == conflictTerminate:
		return core.Control
	case running && o.conflict == conflictUse && o.signal != nil && !child:
		return core.Signal
	}
	return core.Start
}

// starts returns the rights of a start. Those to the last run of its id are deferred, see mayMeet: the
// node may be behind, and a repeated commit meets the run that it started itself.
func starts(v *core.View, o *startOp, child bool) ([]core.Right, error) {
	rights := append(on(core.Start, o.typ), meeting(o, o.typ, "", child)...)
	if v == nil || len(o.id) == 0 {
		return rights, nil
	}
	other, err := findRun(v, target{id: o.id})
	if event.CodeOf(err) == event.CodeNotFound {
		return rights, nil
	} else if err != nil {
		return rights, err
	}
	of := "run " + string(o.id)
	// A child that cannot start fails by itself. That is no reason to refuse its parent's advance.
	if verb := verbTo(o, other.status == statusRunning, child); !v.DefersRights() && (!child || verb != core.Start) {
		rights = append(rights, core.Right{Verb: verb, Object: core.Workflows, Name: string(other.typ), Of: of})
	}
	if string(other.typ) != string(o.typ) {
		rights = append(rights, meeting(o, other.typ, of, child)...)
	}
	return rights, nil
}

// meeting returns the rights for which apply may ask if the start meets a run of a workflow.
func meeting(o *startOp, typ []byte, of string, child bool) []core.Right {
	r := core.Right{Verb: core.Start, Object: core.Workflows, Name: string(typ), Of: of, Deferred: true}
	rights := []core.Right{r}
	if r.Verb = verbTo(o, true, child); r.Verb != core.Start {
		rights = append(rights, r)
	}
	return rights
}

// mayMeet refuses a start whose caller lacks the right to the last run of its id. The error tells nothing
// about a run of another workflow.
func mayMeet(o *startOp, granted core.Granted, child bool, other *run) error {
	verb := verbTo(o, other.status == statusRunning, child)
	switch {
	case granted.Allows(verb, core.Workflows, string(other.typ)):
		return nil
	case string(other.typ) != string(o.typ):
		return event.Errorf(event.CodeExists, "the id %s belongs to a run of another workflow; use another id", o.id)
	}
	return event.Errorf(event.CodeDenied, "run %s is under way, and the start lacks the right {may: [%s], workflows: [%q]}", other.name(), verb, o.typ)
}

// rightToRun returns the right to do something to a run of a workflow, which the caller has named by its
// id, and its number or 0.
func rightToRun(verb core.Verb, workflow, id string, number uint64) core.Right {
	return core.Right{Verb: verb, Object: core.Workflows, Name: workflow, Of: "run " + id, Missing: noRun(target{[]byte(id), number})}
}

func controls(v *core.View, o noteOp) ([]core.Right, error) { return onRun(core.Control, v, o.target) }

// rightsToAdvance returns the rights of a worker: to work on the run, and to do what its code asks for.
// It must be allowed to read all streams of which the code awaits events.
func rightsToAdvance(delayer *core.StateMachine, v *core.View, o advanceOp) ([]core.Right, error) {
	// The events are known, and checked, where the run is not.
	rights, err := onRun(core.Work, v, o.target)
	signals := false
	for i := range o.records {
		switch r := &o.records[i]; r.do {
		case doSendRequest:
			if c, err := decodeSendRequest(r.command); err == nil {
				rights = append(rights, core.Appends(c.stream, c.event)...)
			}
		case doAwaitEvent:
			if c, err := decodeAwaitEvent(r.command); err == nil {
				rights = append(rights, core.Selects("", string(c.prefix), strings.HasPrefix(string(c.typ), event.OwnTypePrefix)))
				// A retry looks for the events that the history names.
				if typ, prefix := textIn(r.data, "type"), textIn(r.data, "stream_prefix"); typ != "" && (typ != string(c.typ) || prefix != string(c.prefix)) {
					rights = append(rights, core.Selects("", prefix, strings.HasPrefix(typ, event.OwnTypePrefix)))
				}
			}
		case doAskPermit:
			if c, err := decodeAskPermit(r.command); err == nil {
				rights = append(rights, onQueue(core.Use, c.queue.name)...)
			}
		case doSend:
			if c, err := decodeSending(r.command); err == nil {
				signals = signals || c.op == ops.SignalRun
				more, err := rightsToSend(delayer, v, &c)
				rights = append(rights, more...)
				if err != nil {
					return rights, err
				}
			}
		case doStartChild:
			if c, err := decodeStartChild(r.command); err == nil {
				more, err := starts(v, &c.start, true)
				rights = append(rights, more...)
				if err != nil {
					return rights, err
				}
			}
		}
	}
	if signals {
		rights = append(rights, signalsToNewRuns(o.records)...)
	}
	return rights, err
}

// defines returns the rights of a definition.
func defines(d definition) []core.Right {
	if len(d.queue.name) == 0 {
		return on(core.Define, d.name)
	}
	return append(on(core.Define, d.name), onQueue(core.Use, d.queue.name)...)
}
