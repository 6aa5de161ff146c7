package rights

import (
	"cmp"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// On returns the permission to perform an action (the verb) on the runs of a workflow.
func On(verb core.Verb, typ []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Workflows, Name: string(typ)}}
}

// OnRun is like On, but looks up the workflow of the run that an operation names.
func OnRun(verb core.Verb, v *core.View, t rows.Target) ([]core.Right, error) {
	r, err := rows.FindRun(v, t)
	if err != nil {
		return nil, err
	}
	right := ToRun(verb, string(r.Type), string(t.ID), t.Number)
	if t.Number != 0 {
		return []core.Right{right}, nil
	}
	return core.Found(right), nil
}

// SignalsStarted lets one commit both start a run and signal it. If the given earlier operation starts the run, it
// returns the permissions that the signal needs. Otherwise it returns nil.
//
// If the id turns out to belong to a run of another workflow, apply.byID refuses the signal.
func SignalsStarted[T interface{ Named() rows.Target }](_ *core.View, o T, earlier uint32, body []byte) []core.Right {
	t := o.Named()
	if earlier != ops.StartRun || t.Number != 0 {
		return nil
	}
	start, err := runop.DecodeStart(body)
	if err != nil || string(start.ID) != string(t.ID) {
		return nil
	}
	return core.Found(On(core.Signal, start.Type)[0])
}

// verbTo returns the permission that a caller needs on an existing run, in order to start a run with the same id.
// Terminating the existing run needs core.Control, and signaling it needs core.Signal. All other cases need core.Start,
// even if the start is then refused.
func verbTo(o *runop.Start, running, child bool) core.Verb {
	switch {
	case running && o.Conflict == runop.ConflictTerminate:
		return core.Control
	case running && o.Conflict == runop.ConflictUse && o.Signal != nil && !child:
		return core.Signal
	}
	return core.Start
}

// ToStart returns the permissions that a start needs. Permissions on an existing run with the same id are checked later
// by MayMeet, when the commit is applied. They cannot be checked here: this node's state may be stale, and a repeated
// commit would find the run that it has started itself.
func ToStart(v *core.View, o *runop.Start, child bool) ([]core.Right, error) {
	rights := append(On(core.Start, o.Type), conflictRights(o, o.Type, "", child)...)
	if v == nil || len(o.ID) == 0 {
		return rights, nil
	}
	other, err := rows.FindRun(v, rows.Target{ID: o.ID})
	if event.CodeOf(err) == event.CodeNotFound {
		return rights, nil
	} else if err != nil {
		return rights, err
	}
	of := "run " + string(o.ID)
	if string(other.Type) != string(o.Type) {
		rights = append(rights, conflictRights(o, other.Type, of, child)...)
	}
	return rights, nil
}

// conflictRights returns the extra permissions that a start needs if a run of the given workflow already has its id.
// They are marked as Deferred, so they are checked only when the commit is applied.
func conflictRights(o *runop.Start, typ []byte, of string, child bool) []core.Right {
	r := core.Right{Verb: core.Start, Object: core.Workflows, Name: string(typ), Of: of, Deferred: true}
	rights := []core.Right{r}
	if r.Verb = verbTo(o, true, child); r.Verb != core.Start {
		rights = append(rights, r)
	}
	return rights
}

// MayMeet refuses a start if an existing run (other) has the same id, and the caller lacks the permission to act on
// that run. The error reveals nothing about a run of another workflow.
func MayMeet(o *runop.Start, granted core.Granted, child bool, other *rows.Run) error {
	verb := verbTo(o, other.Status == rows.StatusRunning, child)
	switch {
	case granted.Allows(verb, core.Workflows, string(other.Type)):
		return nil
	case string(other.Type) != string(o.Type):
		return event.Errorf(event.CodeExists, "the id %s belongs to a run of another workflow; use another id", o.ID)
	}
	return event.Errorf(event.CodeDenied, "run %s is under way, and the start lacks the right {may: [%s], workflows: [%q]}", other.Name(), verb, o.Type)
}

// ToRun returns the permission to act on one run of a workflow. Pass the run's id and number as the client gave them.
// Number 0 means the latest run with the id.
func ToRun(verb core.Verb, workflow, id string, number uint64) core.Right {
	return core.Right{Verb: verb, Object: core.Workflows, Name: workflow, Of: "run " + id, Missing: rows.NoRun(rows.Target{ID: []byte(id), Number: number})}
}

// ToControl returns the permission to control the run that o names.
func ToControl(v *core.View, o runop.WithNote) ([]core.Right, error) {
	return OnRun(core.Control, v, o.Target)
}

// ToAdvance returns the permissions that a worker needs to commit a run's progress: to work on the run, and to do what
// the run's code asks for. The worker must also be allowed to read all streams in which the code waits for events.
func ToAdvance(delayer *core.StateMachine, v *core.View, o runop.Advance) ([]core.Right, error) {
	// Collect the permissions for the worker's commands even if the run is not found, so that they are still checked.
	rights, err := OnRun(core.Work, v, o.Target)
	signals := false
	for i := range o.Records {
		switch r := &o.Records[i]; r.Do {
		case runop.DoSendRequest:
			if c, err := runop.DecodeSendRequest(r.Command); err == nil {
				rights = append(rights, core.Appends(c.Stream, c.Event)...)
			}
		case runop.DoAwaitEvent:
			if c, err := runop.DecodeAwaitEvent(r.Command); err == nil {
				rights = append(rights, core.Selects("", string(c.Prefix), strings.HasPrefix(string(c.Type), event.OwnTypePrefix)))
				// The history event may name another type or stream prefix than the command. A retry of the run
				// searches by the history event, so check that permission too.
				if typ, prefix := jsonread.TextIn(r.Data, "type"), jsonread.TextIn(r.Data, "stream_prefix"); typ != "" && (typ != string(c.Type) || prefix != string(c.Prefix)) {
					rights = append(rights, core.Selects("", prefix, strings.HasPrefix(typ, event.OwnTypePrefix)))
				}
			}
		case runop.DoAskPermit:
			if c, err := runop.DecodeAskPermit(r.Command); err == nil {
				rights = append(rights, OnQueue(core.Use, c.Queue.Name)...)
			}
		case runop.DoSend:
			if c, err := runop.DecodeSending(r.Command); err == nil {
				signals = signals || c.Op == ops.SignalRun
				more, err := rightsToSend(delayer, v, &c)
				rights = append(rights, more...)
				if err != nil {
					return rights, err
				}
			}
		case runop.DoStartChild:
			if c, err := runop.DecodeStartChild(r.Command); err == nil {
				more, err := ToStart(v, &c.Start, true)
				rights = append(rights, more...)
				if err != nil {
					return rights, err
				}
			}
		}
	}
	if signals {
		rights = append(rights, signalsToNewRuns(o.Records)...)
	}
	return rights, err
}

// ToDefine returns the permissions that are needed to define a workflow.
func ToDefine(d runop.Definition) []core.Right {
	if len(d.Queue.Name) == 0 {
		return On(core.Define, d.Name)
	}
	return append(On(core.Define, d.Name), OnQueue(core.Use, d.Queue.Name)...)
}

// OnQueue returns the permission to act on a queue.
func OnQueue(verb core.Verb, name []byte) []core.Right {
	return []core.Right{{Verb: verb, Object: core.Queues, Name: string(name)}}
}

// ToReset returns the permission to control a run, and the permissions to continue its children.
func ToReset(v *core.View, o runop.Reset) ([]core.Right, error) {
	rights, err := OnRun(core.Control, v, o.Target)
	if o.Retry == nil || err != nil {
		return rights, err
	}
	more, err := rightsToContinue(v, &o)
	return append(rights, more...), err
}

// rightsToContinue returns the permissions that the retry of a run needs on the run's ended children. A caller who
// controls a run may continue its children, since a reset would even repeat them.
//
// But a caller could put made-up data into a retry operation. So a retry that gives data to a child needs the
// permission to control that child.
func rightsToContinue(v *core.View, o *runop.Reset) (rights []core.Right, err error) {
	for _, k := range o.Retry.Work {
		if k.Retry == nil {
			continue
		}
		child, err := rows.FindRun(v, k.Retry.Target)
		if err != nil {
			return rights, err
		}
		right := ToRun(core.Control, string(child.Type), string(k.Retry.ID), k.Child)
		switch {
		case child.Parent == 0 || child.Parent != o.Number:
			rights = append(rights, right)
		case givesData(k.Retry):
			right.Missing = nil // The child's existence is no secret, because the parent's history names it.
			rights = append(rights, right)
		}
		more, err := rightsToContinue(v, k.Retry)
		rights = append(rights, more...)
		if err != nil {
			return rights, err
		}
	}
	return rights, nil
}

// givesData reports whether a retry gives its run results, events, signals or attributes.
func givesData(o *runop.Reset) bool {
	hasData := func(e rows.Entry) bool { return string(e.Kind) != run.KindTimerFired }
	return len(o.Signals)+len(o.Children)+len(o.Attributes) > 0 || slices.ContainsFunc(o.Retry.Entries, hasData)
}

// rightsToSend returns the permissions that a worker needs when its run starts a run, sends a signal or delays an
// event. A signal's permission is checked when the commit is applied. If the target run is missing or forbidden, only
// that signal fails.
func rightsToSend(delayer *core.StateMachine, v *core.View, c *runop.Sending) ([]core.Right, error) {
	switch c.Op {
	case ops.StartRun:
		o, err := runop.DecodeStart(c.Body)
		rights, unknown := ToStart(v, &o, false)
		return rights, cmp.Or(err, unknown)
	case ops.SignalRun:
		o, err := runop.DecodeSignalRun(c.Body)
		if other, missing := rows.FindRun(v, o.Target); missing == nil {
			return []core.Right{maySignal(other.Type)}, err
		}
		all := maySignal([]byte("*"))
		all.Unseen = true
		return []core.Right{all}, err
	}
	return delayer.Rights(v, c.Op, c.Body)
}

func maySignal(typ []byte) core.Right {
	return core.Right{Verb: core.Signal, Object: core.Workflows, Name: string(typ), Deferred: true}
}

// signalsToNewRuns returns the permissions to signal the children and other runs that the same commit of a worker
// starts.
func signalsToNewRuns(records []runop.Record) (rights []core.Right) {
	for i := range records { // The commands were already validated, so decoding cannot fail.
		switch r := &records[i]; r.Do {
		case runop.DoStartChild:
			c, _ := runop.DecodeStartChild(r.Command)
			rights = append(rights, maySignal(c.Start.Type))
		case runop.DoSend:
			if c, _ := runop.DecodeSending(r.Command); c.Op == ops.StartRun {
				o, _ := runop.DecodeStart(c.Body)
				rights = append(rights, maySignal(o.Type))
			}
		}
	}
	return rights
}
