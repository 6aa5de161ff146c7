package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
)

// tries keeps the best reason why a call is not served. A server that answers knows more than a
// failed connection: "no leader is known" tells a user what to do, "connection refused" does not.
// So its answer stays until another one comes, or until that server is lost too.
type tries struct {
	best  *event.Error
	by    *server // answered with best; nil: best is why a server was not reached
	nodes lastFailures
	last  *event.Error // best, but in an outage with the answers of all nodes
}

// failure is a try that failed. answered: err is the server's own.
type failure struct {
	server   *server
	err      *event.Error
	answered bool
}

// failed notes a try. One that failed because ctx has ended says nothing.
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

// withOutage returns e, or a copy with the answers of all nodes.
func (t *tries) withOutage(e *event.Error) *event.Error {
	outage := t.nodes.outage()
	if outage == "" || !retryable(e.Code) {
		return e
	}
	told := *e
	told.Message = outage
	return &told
}

// explain returns e, the error of the last try, or a server's better reason why the cluster is
// unavailable. Both are retried alike.
func (t *tries) explain(e *event.Error) *event.Error {
	if t.by != nil && e.Code == event.CodeUnavailable &&
		(t.last.Code == event.CodeUnavailable || t.last.Code == event.CodeNotLeader) {
		return event.Errorf(event.CodeUnavailable, "%s", t.last.Message)
	}
	return t.withOutage(e)
}

// gaveUp is the error of a call that ended before it was served.
type gaveUp struct {
	error
	last *event.Error // nil: no try had failed by then
	said bool         // by a server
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

// ended is the error of a call that ends with its context and had no effect;
// last is why its tries failed, if any did.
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

// ended is the error of a call with these tries that ends with its context.
func (t *tries) ended(ctx context.Context) error {
	g := ended(ctx, t.last)
	g.said = t.by != nil
	return g
}

// notEnded returns err as that of a wait for a run.
func notEnded(ctx context.Context, run RunID, err error) error {
	return outlasted(ctx, err, "gave up waiting for the end of run "+run.ID)
}

// outlasted returns err with another message if a call lasted longer than its context because of a
// run, most likely: no try had failed by then, or a server had just said that the time was too short.
func outlasted(ctx context.Context, err error, message string) error {
	g := (*gaveUp)(nil)
	if !errors.As(err, &g) || g.last != nil && g.last.Code != event.CodeDeadlineExceeded || ctx.Err() == nil {
		return err
	}
	return &gaveUp{error: withCause(event.Errorf(event.CodeOf(err), "%s", message), context.Cause(ctx))}
}

// unavailable returns err as the unavailable that a server said last, if that is why the
// tries of the call failed until its context ended. It is for a call to which that is an
// answer, and not only a reason to ask again.
func unavailable(ctx context.Context, err error) error {
	g := (*gaveUp)(nil)
	if !errors.As(err, &g) || !g.said || g.last.Code != event.CodeUnavailable {
		return err
	}
	return &gaveUp{error: withCause(g.last, context.Cause(ctx)), last: g.last, said: true}
}
