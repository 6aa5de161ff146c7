package queues

import (
	"cmp"
	"errors"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A step with a queue needs the queue's permit for each attempt. The worker asks for the permit in a commit, and
// receives it as an input of the run. The permit is released when the attempt has a result, the worker gives the permit
// up, the worker is lost, or the run ends. If a failure or changed code pauses the run, unused permits are withdrawn.

// grantTime is how long a step's permit to start stays valid in a queue with a rate limit. Permits pile up while no
// worker is connected, and must not all be used at once. A worker rejects an older permit, and the step waits again.
const grantTime = time.Second

// AskPermit adds a step to a queue. If the queue refuses the step, the step fails, but the worker's commit succeeds.
func (p *Permits) AskPermit(r *rows.Run, c runop.AskPermit, data []byte) error {
	r.Marks |= rows.MarkNewKinds
	if err := p.DropPermit(r, c.Seq); err != nil { // An interrupted attempt may still be in the queue.
		return err
	}
	var q *queuerows.Queue
	err := p.Refusal(c.Queue.Name, r)
	if err == nil {
		q, err = p.Declared(&c.Queue)
	}
	if refused, ok := errors.AsType[*event.Error](err); ok {
		rows.Deliver(p.tx, r, run.KindPermitRefused, history.RefusalData(c.Seq, refused))
		return nil
	} else if err != nil {
		return err
	}
	d, err := rows.ReadDetails(p.tx, r.Number)
	if err = cmp.Or(err, r.Opens()); err != nil {
		return err
	}
	priority := cmp.Or(uint64(c.Priority), d.Priority, queuerows.DefaultPriority)
	asked := &queuerows.Claim{Number: r.Number, Seq: c.Seq, Queue: q.Name, Key: rows.Clone(c.Key), Priority: priority}
	p.limitClaim(asked, data)
	return p.ask(q, r, asked)
}

func (p *Permits) deliverGrant(r *rows.Run, c *queuerows.Claim, expires bool) {
	rows.Deliver(p.tx, r, run.KindPermitGranted, grantData(c, expires))
	c.Entry = r.Last
}

func grantData(c *queuerows.Claim, expires bool) []byte {
	var data jsonwrite.Object
	data.Number("seq", c.Seq).Text("queue", c.Queue)
	if expires {
		data.Number("valid_ms", uint64(grantTime/time.Millisecond))
	}
	return data.Done()
}

// RejectGrant puts a step back into its queue, because its permit to start has reached the worker too late. The permit
// (e) must be the input that the run has read last.
func (p *Permits) RejectGrant(r *rows.Run, e *rows.Entry) error {
	c, err := p.claim(r.Number, jsonread.NumberOf(e.Data, "seq"))
	if c == nil || err != nil || c.State != queuerows.ClaimHolds || c.Entry != r.Read {
		return err
	}
	return p.takeBack(r, c)
}

// takeBack frees a permit that its step has not used. The step waits again, unless its total timeout is over.
func (p *Permits) takeBack(r *rows.Run, c *queuerows.Claim) error {
	if c.IsOverdue() {
		return p.refuseOverdue(r, c)
	}
	return p.waitAgain(c)
}

// WithdrawGrants takes back the permits that a paused run has not read. It reports whether a step still holds a permit.
//
// The run's worker must know of the pause, or it might use its copy of a permit.
func (p *Permits) WithdrawGrants(r *rows.Run) (holds bool, _ error) {
	claims, err := p.stepClaims(r)
	for _, c := range claims {
		switch {
		case err != nil, c.State != queuerows.ClaimHolds:
		case c.Entry <= r.Read:
			holds = true
		default:
			p.expireGrant(r, c)
			err = p.takeBack(r, c)
		}
	}
	return holds, err
}

// expireGrant replaces a pending permit by one that has expired long ago, which every worker rejects. The input cannot
// be deleted, because a run's inputs have consecutive numbers.
func (p *Permits) expireGrant(r *rows.Run, c *queuerows.Claim) {
	e := rows.Entry{Kind: []byte(run.KindPermitGranted), Data: grantData(c, true)}
	p.tx.Put(rows.PairKey(rows.KindEntry, r.Number, c.Entry), e.Append(nil))
}

// DropPermit removes a step from its queue, if the step is in one.
func (p *Permits) DropPermit(r *rows.Run, seq uint64) error {
	if !r.Marked(rows.MarkNewKinds) || seq == 0 {
		return nil
	}
	c, err := p.claim(r.Number, seq)
	if c == nil || err != nil {
		return err
	}
	r.Open--
	return p.Release(c)
}

// LosePermits is called when a run's worker is gone. It frees the queue capacity of the steps that this worker was
// executing. Permits to start that the worker had not read yet stay valid for the next worker.
func (p *Permits) LosePermits(r *rows.Run) error {
	claims, err := p.stepClaims(r)
	for _, c := range claims {
		if err == nil && c.State == queuerows.ClaimHolds && c.Entry <= r.Read {
			err = p.DropPermit(r, c.Seq)
		}
	}
	return err
}

func (p *Permits) stepClaims(r *rows.Run) (claims []*queuerows.Claim, _ error) {
	if !r.Marked(rows.MarkNewKinds) {
		return nil, nil
	}
	lo, hi := rows.PairsOf(rows.KindStepClaim, r.Number)
	it := p.tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		c, err := queuerows.ParseClaim(r.Number, rows.LastNumber(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		claims = append(claims, c)
	}
	return claims, it.Err()
}
