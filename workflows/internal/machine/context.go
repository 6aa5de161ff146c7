package machine

import (
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/run"
)

// Context replaces context.Context in a workflow's code. It belongs to one run, and cancels the
// operations that use it. Use it only in the run's code, never in a goroutine or a step.
type Context struct{ s *scope }

// scope is the state behind a Context. All operations in a scope are canceled together.
type scope struct {
	m        *Machine
	parent   *scope
	children []*scope
	err      *run.Error // why the scope was canceled, or nil
	phase    int        // the cancel's place in the order of timers and other inputs; see arrivals
	deadline *Op        // the timer that will cancel the scope
}

func (s *scope) child() *scope {
	c := &scope{m: s.m, parent: s, err: s.err, phase: s.phase}
	s.children = append(s.children, c)
	return c
}

// each calls f for the scope and all its descendants.
func (s *scope) each(f func(*scope)) {
	f(s)
	for _, c := range s.children {
		c.each(f)
	}
}

// cancel cancels a Context, all Contexts that are derived from it, and their operations.
func (s *scope) cancel(why *run.Error) {
	s.each(func(s *scope) {
		if s.err == nil {
			s.err = why
			s.phase = s.m.arrivals.phase()
		}
	})
	s.m.cancelOps()
}

// Err is nil until ctx is canceled; then it says why: an *Error of type ErrorCanceled or,
// after a deadline, ErrorTimeout.
func (ctx Context) Err() error {
	ctx.s.m.enter()
	return ctx.s.failure()
}

func (s *scope) failure() error {
	if s.err == nil {
		return nil // a nil *Error would be a non-nil error
	}
	return s.err
}

// WithCancel implements workflows.WithCancel.
func WithCancel(ctx Context) (_ Context, cancel func()) {
	m := ctx.s.m
	m.enter()
	s := ctx.s.child()
	return Context{s}, func() {
		m.enterChanging()
		finishScope(ctx.s, s, run.Cancellation("by the workflow's code"))
	}
}

// WithTimeout implements workflows.WithTimeout.
func WithTimeout(ctx Context, d time.Duration) (_ Context, cancel func()) {
	m := ctx.s.m
	m.enterChanging()
	s := ctx.s.child()
	if s.err == nil {
		s.deadline = m.setTimer(ctx.s, d)
		if s.deadline.done {
			s.err = run.ToError(s.deadline.err) // the timer failed, so cancel now rather than never
		}
		s.deadline.then = func() {
			if s.deadline.err == nil {
				s.cancel(NewTimeout("deadline of the context", nil))
			}
		}
	}
	return Context{s}, func() {
		m.enterChanging()
		finishScope(ctx.s, s, run.Cancellation("by the workflow's code"))
		if s.deadline != nil {
			cancelTimer(s.deadline)
		}
	}
}

// WithoutCancel implements workflows.WithoutCancel.
func WithoutCancel(ctx Context) Context {
	ctx.s.m.enter()
	return Context{&scope{m: ctx.s.m}}
}

// finishScope cancels the scope of a Context, and removes it from its parent.
func finishScope(parent, s *scope, why *run.Error) {
	s.cancel(why)
	if i := slices.Index(parent.children, s); i >= 0 {
		parent.children = slices.Delete(parent.children, i, i+1)
	}
}

// WithHardTimeout implements workflows.WithHardTimeout.
func WithHardTimeout(ctx Context, d time.Duration) (_ Context, cancel func()) {
	limited, cancel := WithTimeout(ctx, d)
	if timer := limited.s.deadline; timer != nil {
		cancelScope := timer.then
		timer.then = func() {
			cancelScope()
			if timer.err == nil {
				limited.s.timeOutSteps()
			}
		}
	}
	return limited, cancel
}

// timeOutSteps marks all unfinished steps of a canceled Context as timed out, so that the run waits only
// briefly for them. This includes steps that were canceled earlier.
func (s *scope) timeOutSteps() {
	for _, o := range s.m.ops.openSteps() {
		for outer := o.scope; outer != nil && !o.timedOut; outer = outer.parent {
			if outer == s {
				o.timedOut = true
				s.m.steps.todo = append(s.m.steps.todo, o)
			}
		}
	}
}
