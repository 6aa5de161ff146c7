package nodes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
)

// Tries keeps the most useful error from the failed attempts of a call. An error from a server says more than
// a connection error: "no leader is known" tells a user what to do, but "connection refused" does not. So an error from
// a server is kept until a server returns another error, or until that server becomes unreachable.
type Tries struct {
	best  *event.Error
	by    *Server            // the server that returned the most useful error; nil for a connection error
	nodes map[string]Failure // each node's last failure, by URL
	Last  *event.Error       // the most useful error; during an outage it also lists the errors of all nodes
}

// Failure describes a failed attempt, and whether its error came from the server itself (answered).
type Failure struct {
	Server   *Server
	Err      *event.Error
	Answered bool
}

// Failed records a failed attempt. It ignores an attempt that failed only because ctx has ended.
func (t *Tries) Failed(ctx context.Context, f Failure) {
	switch {
	case ctx.Err() != nil && (!f.Answered || f.Err.Code == event.CodeDeadlineExceeded):
		return
	case f.Answered:
		t.best, t.by = f.Err, f.Server
	case t.by == nil || t.by == f.Server:
		t.best, t.by = f.Err, nil
	}
	if t.nodes == nil {
		t.nodes = map[string]Failure{}
	}
	if f.Server != nil {
		t.nodes[f.Server.URL] = f
	}
	t.Last = t.withOutage(t.best)
}

// withOutage adds the last errors of all nodes to a copy of the given error, if the cluster may have lost its quorum.
// Otherwise it returns the error unchanged.
func (t *Tries) withOutage(e *event.Error) *event.Error {
	outage := t.Outage()
	if outage == "" || !rpcerr.Retryable(e.Code) {
		return e
	}
	told := *e
	told.Message = outage
	return &told
}

// Explain returns the error to report for a failed call. That is e, the last attempt's error, unless a server has
// given a better reason why the cluster is unavailable. The choice does not affect whether the call is retried.
func (t *Tries) Explain(e *event.Error) *event.Error {
	if t.by != nil && e.Code == event.CodeUnavailable &&
		(t.Last.Code == event.CodeUnavailable || t.Last.Code == event.CodeNotLeader) {
		return event.Errorf(event.CodeUnavailable, "%s", t.Last.Message)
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

// LastTry returns why the attempts of a call failed before the client gave up, or nil.
func LastTry(err error) *event.Error {
	if g, ok := errors.AsType[*gaveUp](err); ok {
		return g.last
	}
	return nil
}

// Ended returns the error for a call that had no effect, and whose context has ended. The given error says why earlier
// attempts failed, and may be nil.
func Ended(ctx context.Context, last *event.Error) *gaveUp {
	code := event.CodeUnavailable
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		code = event.CodeDeadlineExceeded
	}
	message := "no server has answered"
	if last != nil {
		message = fmt.Sprintf("last try: %v", last)
	}
	return &gaveUp{error: rpcerr.WithCause(event.Errorf(code, "%s", message), context.Cause(ctx)), last: last}
}

// ended returns the error for a call whose context has ended, including the reason why its attempts failed.
func (t *Tries) ended(ctx context.Context) error {
	g := Ended(ctx, t.Last)
	g.said = t.by != nil
	return g
}

// ExplainSlowRun replaces the message of err if the context most likely ended because a run was slow. That is assumed
// if no attempt had failed, or if the last error was deadline_exceeded.
func ExplainSlowRun(ctx context.Context, err error, message string) error {
	g := (*gaveUp)(nil)
	if !errors.As(err, &g) || g.last != nil && g.last.Code != event.CodeDeadlineExceeded || ctx.Err() == nil {
		return err
	}
	return &gaveUp{error: rpcerr.WithCause(event.Errorf(event.CodeOf(err), "%s", message), context.Cause(ctx))}
}

// Unavailable chooses the error for a call that was retried until its context ended. If a server last answered with
// the code unavailable, it returns that answer instead of err. Use it if that code is a meaningful result, as for a
// query to a run that has no worker.
func Unavailable(ctx context.Context, err error) error {
	g := (*gaveUp)(nil)
	if !errors.As(err, &g) || !g.said || g.last.Code != event.CodeUnavailable {
		return err
	}
	return &gaveUp{error: rpcerr.WithCause(g.last, context.Cause(ctx)), last: g.last, said: true}
}

// StreamFailure converts the error with which duplex.Run ended a stream into a failed attempt at server n.
func StreamFailure(n *Server, err error) Failure {
	return Failure{n, rpcerr.StreamEnd(err), errors.As(err, new(*connect.Error)) && rpcerr.Answered(err)}
}

const outageAdvice = "If most nodes are down or cannot reach each other, see docs/incidents/no-leader.md"

// Outage describes each node's last failure if the cluster may have lost its quorum, and returns "" otherwise. It
// suspects a lost quorum if a node knows no leader, or if most nodes are unreachable.
func (t *Tries) Outage() string {
	var answers []string
	leaderless, unreached := false, 0
	for _, url := range slices.Sorted(maps.Keys(t.nodes)) {
		message := t.nodes[url].Err.Message
		answers = append(answers, url+": "+message)
		leaderless = leaderless || strings.Contains(message, "no leader is known") || strings.Contains(message, "the leader cannot be reached")
		if !t.nodes[url].Answered {
			unreached++
		}
	}
	if !leaderless && unreached <= max(1, len(t.nodes)/2) {
		return ""
	}
	return strings.Join(answers, "; ") + ". " + outageAdvice
}
