package tunnels

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
)

// givenUp is the error that the caller gets if the subscription stops retrying a tunnel. It omits the reasons for the
// handlers' failures, which only operators should see.
const givenUp = `{"type":"` + event.ProblemGivenUp + `","title":"the tunnel was given up","status":500,"detail":"its handlers failed"}`

// finish saves the tunnel after a write. If the write reports an outcome, such as success or failure, finish first ends
// the tunnel or detaches its handler.
func (m *machine) finish(tx *core.Tx, t *Tunnel, e frames.Ending) error {
	switch e.Verb {
	case frames.Done:
	case frames.Problem:
		t.Problem = cut(e.Reason, maxProblemBytes)
	case frames.Abort:
		t.fail(event.CodeBroken, cut(e.Reason, maxReasonBytes))
	case frames.Fail:
		return m.release(tx, t, router.Failed, e.Reason, e.Delay)
	case frames.Reject:
		return m.release(tx, t, router.Rejected, e.Reason, 0)
	case frames.GiveBack:
		return m.release(tx, t, router.Unfinished, e.Reason, 0)
	default:
		save(tx, t)
		return nil
	}
	return m.end(tx, t)
}

// release detaches a tunnel's handler. The tunnel then waits for the next attempt, or ends.
func (m *machine) release(tx *core.Tx, t *Tunnel, why router.Return, reason string, delay time.Duration) error {
	t.Lost++
	t.Reason = cut(reason, maxReasonBytes)
	t.sides[handler].replace("")
	if !t.Kept && !t.repeatable && why != router.Rejected {
		t.fail(event.CodeBroken, [...]string{
			router.Unfinished: "the tunnel's handler stopped",
			router.Failed:     "the tunnel's handler failed",
			router.Lost:       "the tunnel's handler is gone",
		}[why])
		return m.end(tx, t)
	}
	taken, err := rows(tx.Get).delivery(t.ID)
	if err != nil {
		return err
	}
	again, err := m.router.HandBack(tx, taken, why, t.Reason, delay)
	if err != nil {
		return err
	}
	if !again {
		t.Problem = givenUp
		return m.end(tx, t)
	}
	t.State = stateWaiting
	save(tx, t)
	return nil
}

// close executes the operation close_tunnel, with which an operator ends a tunnel.
func (m *machine) close(tx *core.Tx, o closeOp) ([]byte, error) {
	t, err := rows(tx.Get).tunnel(o.id)
	switch {
	case err != nil:
		return nil, err
	case !tx.Granted().Allows(core.Control, core.Subscriptions, t.closeRight().Name):
		return nil, event.Errorf(event.CodeDenied, "tunnel %d belongs to a subscription that the caller may not control", t.ID)
	case t.State == stateEnded:
		return nil, nil
	}
	message := "an operator closed the tunnel"
	if o.reason != "" {
		message += ": " + cut(o.reason, maxReasonBytes)
	}
	t.fail(event.CodeBroken, message)
	return nil, m.end(tx, t)
}

// lose executes lose_tunnel_end, the leader's report that a caller or handler is gone.
func (m *machine) lose(tx *core.Tx, o loseOp) ([]byte, error) {
	t, err := rows(tx.Get).tunnel(o.id)
	switch {
	case err != nil:
		return nil, err
	case t.State == stateEnded || t.sides[sideOf(o.handler)].attachment != o.attachment:
		return nil, nil
	case !o.handler:
		t.fail(event.CodeBroken, o.reason)
	case t.State == stateAttached:
		return nil, m.release(tx, t, router.Lost, o.reason, 0)
	default:
		t.Problem = givenUp
	}
	return nil, m.end(tx, t)
}
