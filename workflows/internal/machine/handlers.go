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
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// handlers has the handlers of a run's queries and updates.
type handlers struct {
	queries     map[string]queryHandler
	updates     map[string]updateHandler
	openUpdates []string // ids of the accepted updates that have no answer yet
	// drainsUpdates is true from a call of DrainUpdates until the run accepts an update again.
	drainsUpdates bool

	// The parts of the machine that it uses.
	co       *coroutines
	code     *foreignCode
	ops      *opTable
	outcome  *outcome
	recorder *recorder
	settling *settling
}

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
	if m.handlers.queries == nil {
		m.handlers.queries = make(map[string]queryHandler)
	}
	m.handlers.queries[name] = func(input json.RawMessage) (json.RawMessage, error) {
		var in In
		if err := jsonvalue.Decode(input, &in); err != nil {
			return nil, jsonvalue.Undecodable("input of query "+name, err)
		}
		out, err := handle(in)
		if err != nil {
			return nil, err
		}
		return m.values.encodeWhole("result of query "+name, out, lossless.OwnType)
	}
}

// HandleUpdate implements workflows.HandleUpdate.
func HandleUpdate[In, Out any](ctx Context, name string, handle func(Context, In) (Out, error), validate func(In) error) {
	m := ctx.s.m
	m.enterChanging()
	if m.handlers.updates == nil {
		m.handlers.updates = make(map[string]updateHandler)
	}
	read := func(input json.RawMessage) (in In, err error) {
		if err := jsonvalue.Decode(input, &in); err != nil {
			return in, m.values.cannotDecode(foreign.OfUpdate, "input of update "+name, err)
		}
		return in, nil
	}
	m.handlers.updates[name] = updateHandler{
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
			return m.values.encodeSent("result of update "+name, out, lossless.OwnType)
		},
	}
}

// DrainUpdates implements workflows.DrainUpdates.
func DrainUpdates(ctx Context) error {
	m := ctx.s.m
	m.enterChanging()
	m.handlers.drainsUpdates = true
	return Await(ctx, func() bool { return len(m.handlers.openUpdates) == 0 })
}

// defersUpdates reports whether a new update must wait for the next run, because this run is ending or may be about to.
// The history has no deferred updates, so no replay depends on the result.
func (h *handlers) defersUpdates() bool {
	if h.outcome.end != nil || h.settling.grace != nil {
		return true
	}
	isWork := func(o *Op) bool { return o.isOwed() || o.kind == opChild && o.awaited && !o.hasLost() }
	return h.drainsUpdates && (len(h.openUpdates) > 0 || h.ops.hasOp(isWork))
}

func (h *handlers) query(name string, input json.RawMessage) (json.RawMessage, *run.Error) {
	if h.code != nil {
		result, err := h.code.look("query", name, input)
		return result, run.ToError(err)
	}
	handle := h.queries[name]
	if handle == nil {
		return nil, unknownHandler("query", name, h.queries)
	}
	var result json.RawMessage
	err := h.look(func() (err error) {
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
func (h *handlers) reject(u run.UpdateReceived) *run.Error {
	if h.code != nil {
		_, err := h.code.look("update", u.Name, u.Input)
		return run.ToError(err)
	}
	handler, ok := h.updates[u.Name]
	if !ok {
		return unknownHandler("update", u.Name, h.updates)
	}
	return h.look(func() error { return handler.validate(u.Input) })
}

// look calls f in read-only mode: f must neither change the run nor wait.
func (h *handlers) look(f func() error) *run.Error {
	if h.code != nil {
		return run.ToRecorded(f())
	}
	var err *run.Error
	panicked, _ := h.co.look(func() { err = run.ToRecorded(f()) }) // the error's methods may panic too
	if h.co.stuck {
		if h.outcome.halt == nil {
			h.outcome.stuck()
		}
		return run.ToError(h.outcome.halt.err)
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
	m.handlers.drainsUpdates = false
	m.handlers.openUpdates = append(m.handlers.openUpdates, u.ID)
	if m.code != nil {
		accepted := u // copy u, so that it does not escape to the heap for Go code
		m.code.news = append(m.code.news, news{Update: &accepted})
		return
	}
	m.co.spawn(func() {
		handler, ok := m.handlers.updates[u.Name]
		var result json.RawMessage
		err := error(unknownHandler("update", u.Name, m.handlers.updates))
		if ok {
			result, err = handler.handle(Context{m.root}, u.Input)
		}
		failure := run.ToRecorded(err)
		m.co.leaveIfAbandoned()
		if failure != nil && failure.Type == run.ErrorCanceled && m.branches.stopping && !m.settling.cancelled {
			return // answerOpenUpdates answers the update when the run ends
		}
		m.handlers.answer(u.ID, result, failure)
	})
}

func (h *handlers) answer(id string, result json.RawMessage, err *run.Error) {
	h.openUpdates = slices.DeleteFunc(h.openUpdates, func(s string) bool { return s == id })
	data := run.MustMarshal(run.UpdateRecord{ID: id, Result: result, Error: err})
	h.recorder.emit(run.KindUpdateCompleted, data, run.FinishUpdate{ID: id, Result: result, Err: err})
}

// answerOpenUpdates fails all updates that have no answer when the run ends.
func (h *handlers) answerOpenUpdates() {
	for len(h.openUpdates) > 0 {
		h.answer(h.openUpdates[0], nil, &run.Error{Type: run.ErrorUnhandled, Message: "the run ended before it was done"})
	}
}
