package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
)

// The type tries keeps the most useful error from the failed attempts of a call. An error from a server says more than
// a connection error: "no leader is known" tells a user what to do, but "connection refused" does not. So an error from
// a server is kept until a server returns another error, or until that server becomes unreachable.
type tries struct {
	best  *event.Error
	by    *server // the server that returned the most useful error; nil for a connection error
	nodes lastFailures
	last  *event.Error // the most useful error; during an outage it also lists the errors of all nodes
}

// failure describes a failed attempt, and whether its error came from the server itself (answered).
type failure struct {
	server   *server
	err      *event.Error
	answered bool
}

// failed records a failed attempt. It ignores an attempt that failed only because ctx has ended.
func (t *tries) failed(ctx context.Context, f failure) {
	switch {
	case ctx.Err() != nil && (!f.answered || f.err.Code == event.CodeDeadlineExceeded):
		return
	case f.answered:
		t.best, t.by = f.err, f.server
	case t.by == nil || t.by == f.server:
		t.best, t.by = f.err, nil
	}
	if t.nodes == nil {
		t.nodes = lastFailures{}
	}
	if f.server != nil {
		t.nodes[f.server.url] = f
	}
	t.last = t.withOutage(t.best)
}

// withOutage adds the last errors of all nodes to a copy of the given error, if the cluster may have lost its quorum.
// Otherwise it returns the error unchanged.
func (t *tries) withOutage(e *event.Error) *event.Error {
	outage := t.nodes.outage()
	if outage == "" || !retryable(e.Code) {
		return e
	}
	told := *e
	told.Message = outage
	return &told
}

// explain returns the error to report for a failed call. That is e, the last attempt's error, unless a server has
// given a better reason why the cluster is unavailable. The choice does not affect whether the call is retried.
func (t *tries) explain(e *event.Error) *event.Error {
	if t.by != nil && e.Code == event.CodeUnavailable &&
		(t.last.Code == event.CodeUnavailable || t.last.Code == event.CodeNotLeader) {
		return event.Errorf(event.CodeUnavailable, "%s", t.last.Message)
	}
	return t.withOutage(e)
}

// gaveUp is the error of a call that the client stopped waiting for or retrying, for example because its context
// ended.
type gaveUp struct {
	error
	last *event.Error // why the attempts failed; nil if no attempt had failed yet
	said bool         // that error came from a server, not from the connection
}

func (g *gaveUp) Unwrap() error { return g.error }

// LastTry explains the error of a call whose context ended. It returns the last error from a
// server, or the reason why no server was reached. It returns nil if the call was still waiting for
// a server's answer, or if err is another kind of error.
func LastTry(err error) *event.Error {
	if g, ok := errors.AsType[*gaveUp](err); ok {
		return g.last
	}
	return nil
}

// ended returns the error for a call that had no effect, and whose context has ended. The given error says why earlier
// attempts failed, and may be nil.
func ended(ctx context.Context, last *event.Error) *gaveUp {
	code := event.CodeUnavailable
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		code = event.CodeDeadlineExceeded
	}
	message := "no server has answered"
	if last != nil {
		message = fmt.Sprintf("last try: %v", last)
	}
	return &gaveUp{error: withCause(event.Errorf(code, "%s", message), context.Cause(ctx)), last: last}
}

// ended returns the error for a call whose context has ended, including the reason why its attempts failed.
func (t *tries) ended(ctx context.Context) error {
	g := ended(ctx, t.last)
	g.said = t.by != nil
	return g
}

// notEnded rewords err for a wait whose context ended before the run did.
func notEnded(ctx context.Context, run RunID, err error) error {
	return explainSlowRun(ctx, err, "gave up waiting for the end of run "+run.ID)
}

// explainSlowRun replaces the message of err if the context most likely ended because a run was slow. That is assumed
// if no attempt had failed, or if the last error was deadline_exceeded.
func explainSlowRun(ctx context.Context, err error, message string) error {
	g := (*gaveUp)(nil)
	if !errors.As(err, &g) || g.last != nil && g.last.Code != event.CodeDeadlineExceeded || ctx.Err() == nil {
		return err
	}
	return &gaveUp{error: withCause(event.Errorf(event.CodeOf(err), "%s", message), context.Cause(ctx))}
}

// This function chooses the error for a call that was retried until its context ended. If a server last answered with
// the code unavailable, it returns that answer instead of err. Use it if that code is a meaningful result, as for a
// query to a run that has no worker.
func unavailable(ctx context.Context, err error) error {
	g := (*gaveUp)(nil)
	if !errors.As(err, &g) || !g.said || g.last.Code != event.CodeUnavailable {
		return err
	}
	return &gaveUp{error: withCause(g.last, context.Cause(ctx)), last: g.last, said: true}
}
