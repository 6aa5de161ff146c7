package machine

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// queryHandler answers a query.
type queryHandler func(input json.RawMessage) (json.RawMessage, error)

// updateHandler executes an update.
type updateHandler struct {
	validate func(input json.RawMessage) error
	handle   func(ctx Context, input json.RawMessage) (json.RawMessage, error)
}

// HandleQuery implements workflows.HandleQuery.
func HandleQuery[In, Out any](ctx Context, name string, handle func(In) (Out, error)) {
	m := ctx.s.m
	m.enterChanging()
	if m.queries == nil {
		m.queries = make(map[string]queryHandler)
	}
	m.queries[name] = func(input json.RawMessage) (json.RawMessage, error) {
		var in In
		if err := Decode(input, &in); err != nil {
			return nil, Undecodable("input of query "+name, err)
		}
		out, err := handle(in)
		if err != nil {
			return nil, err
		}
		return m.encodeWhole("result of query "+name, out, lossless.OwnType)
	}
}

// HandleUpdate implements workflows.HandleUpdate.
func HandleUpdate[In, Out any](ctx Context, name string, handle func(Context, In) (Out, error), validate func(In) error) {
	m := ctx.s.m
	m.enterChanging()
	if m.updates == nil {
		m.updates = make(map[string]updateHandler)
	}
	read := func(input json.RawMessage) (in In, err error) {
		if err := Decode(input, &in); err != nil {
			return in, m.cannotDecode(foreign.OfUpdate, "input of update "+name, err)
		}
		return in, nil
	}
	m.updates[name] = updateHandler{
		validate: func(input json.RawMessage) error {
			in, err := read(input)
			if err == nil && validate != nil {
				err = validate(in)
			}
			return err
		},
		handle: func(ctx Context, input json.RawMessage) (json.RawMessage, error) {
			in, err := read(input)
			if err != nil {
				return nil, err
			}
			out, err := handle(ctx, in)
			if err != nil {
				return nil, err
			}
			return m.encodeSent("result of update "+name, out, lossless.OwnType)
		},
	}
}

// DrainUpdates implements workflows.DrainUpdates.
func DrainUpdates(ctx Context) error {
	m := ctx.s.m
	m.enterChanging()
	m.drainsUpdates = true
	return Await(ctx, func() bool { return len(m.openUpdates) == 0 })
}

// defersUpdates reports whether a new update must wait for the next run, because this run is ending or may be about to.
// The history has no deferred updates, so no replay depends on the result.
func (m *Machine) defersUpdates() bool {
	if m.end != nil || m.settling.grace != nil {
		return true
	}
	isWork := func(o *Op) bool { return o.isOwed() || o.kind == opChild && o.awaited && !o.hasLost() }
	return m.drainsUpdates && (len(m.openUpdates) > 0 || m.hasOp(isWork))
}

func (m *Machine) query(name string, input json.RawMessage) (json.RawMessage, *run.Error) {
	if m.code != nil {
		result, err := m.code.look("query", name, input)
		return result, run.ToError(err)
	}
	handle := m.queries[name]
	if handle == nil {
		return nil, unknownHandler("query", name, m.queries)
	}
	var result json.RawMessage
	err := m.look(func() (err error) {
		result, err = handle(input)
		return err
	})
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(result) { // the stream to the leader could not carry invalid UTF-8
		return nil, run.Invalid("result of query %s: is not UTF-8", name)
	}
	return result, nil
}

// reject calls the validator of an update. It returns nil if the update is accepted.
func (m *Machine) reject(u run.UpdateReceived) *run.Error {
	if m.code != nil {
		_, err := m.code.look("update", u.Name, u.Input)
		return run.ToError(err)
	}
	handler, ok := m.updates[u.Name]
	if !ok {
		return unknownHandler("update", u.Name, m.updates)
	}
	return m.look(func() error { return handler.validate(u.Input) })
}

// look calls f in read-only mode: f must neither change the run nor wait.
func (m *Machine) look(f func() error) *run.Error {
	if m.code != nil {
		return run.ToRecorded(f())
	}
	var err *run.Error
	panicked, _ := m.co.look(func() { err = run.ToRecorded(f()) }) // the error's methods may panic too
	if m.co.stuck {
		if m.halt == nil {
			m.stuck()
		}
		return run.ToError(m.halt.err)
	}
	if panicked != nil {
		return &run.Error{Type: run.ErrorPanic, Message: fmt.Sprint(panicked)}
	}
	return err
}

func unknownHandler[T any](what, name string, known map[string]T) *run.Error {
	names := slices.Sorted(maps.Keys(known))
	has := "it has none"
	if len(names) > 0 {
		has = "it has: " + strings.Join(names, ", ")
	}
	return &run.Error{Type: run.ErrorNotFound, Message: fmt.Sprintf("the run has no %s %q; %s", what, name, has)}
}

// applyUpdate starts the handler of an update that was accepted.
func (m *Machine) applyUpdate(u run.UpdateReceived) {
	m.drainsUpdates = false
	m.openUpdates = append(m.openUpdates, u.ID)
	if m.code != nil {
		accepted := u // copy u, so that it does not escape to the heap for Go code
		m.code.news = append(m.code.news, news{Update: &accepted})
		return
	}
	m.co.spawn(func() {
		handler, ok := m.updates[u.Name]
		var result json.RawMessage
		err := error(unknownHandler("update", u.Name, m.updates))
		if ok {
			result, err = handler.handle(Context{m.root}, u.Input)
		}
		failure := run.ToRecorded(err)
		m.co.leaveIfAbandoned()
		if failure != nil && failure.Type == run.ErrorCanceled && m.branches.stopping && !m.cancelled {
			return // answerOpenUpdates answers the update when the run ends
		}
		m.answer(u.ID, result, failure)
	})
}

func (m *Machine) answer(id string, result json.RawMessage, err *run.Error) {
	m.openUpdates = slices.DeleteFunc(m.openUpdates, func(s string) bool { return s == id })
	data := run.MustMarshal(run.UpdateRecord{ID: id, Result: result, Error: err})
	m.emit(run.KindUpdateCompleted, data, run.FinishUpdate{ID: id, Result: result, Err: err})
}

// answerOpenUpdates fails all updates that have no answer when the run ends.
func (m *Machine) answerOpenUpdates() {
	for len(m.openUpdates) > 0 {
		m.answer(m.openUpdates[0], nil, &run.Error{Type: run.ErrorUnhandled, Message: "the run ended before it was done"})
	}
}
