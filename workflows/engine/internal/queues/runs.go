package queues

import (
	"cmp"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// If a workflow has a queue, each run waits like a delayed run until the queue gives it a permit to start. The run's
// successors, such as after a continue-as-new, inherit the permit. It is released when the last successor ends.
//
// A queue groups runs by a key, such as the customer. The key is read from a search attribute when the run enters the
// queue.

// Refusal returns an *event.Error if a queue cannot accept a step or child of r. That is so if the queue is full, or if
// r or an ancestor is in the same queue and could deadlock. r may be nil. Refusal changes nothing.
func (p *Permits) Refusal(name []byte, r *rows.Run) error {
	for range limits.MaxAncestors {
		if r == nil || r.Status != rows.StatusRunning {
			break
		}
		c, err := p.ChainClaim(r)
		if err != nil {
			return err
		}
		if c != nil && string(c.Queue) == string(name) {
			return check.Invalid("run %s holds a permit of queue %s, and could wait for ever for work of its own there: use another queue", r.Name(), name)
		}
		if r, err = p.runs.Run(r.Parent); err != nil {
			return err
		}
	}
	q, err := p.queue(name)
	if err == nil && q != nil && q.Waiting+q.Suspended >= q.MaxWaiting() {
		err = event.Errorf(event.CodeQuotaExceeded, "queue %s has %d runs and steps that wait, the most there may be: try later, or raise its max-waiting", name, q.Waiting+q.Suspended)
	}
	return err
}

// ChainClaim returns a run's place in its workflow's queue, or nil if it has none. A run shares that place with its
// predecessors and successors.
func (p *Permits) ChainClaim(r *rows.Run) (*queuerows.Claim, error) {
	if !r.Marked(rows.MarkQueued) {
		return nil, nil
	}
	return p.claim(r.First, 0)
}

// BeginQueued makes a run wait in its workflow's queue. The run proceeds at once if it has inherited a predecessor's
// permit to start, or if it needs no permit.
func (p *Permits) BeginQueued(r *rows.Run) error {
	r.Set(rows.FlagDelayed, true)
	if r.First != r.Number { // Only a run with a predecessor can already be in the queue.
		switch c, err := p.ChainClaim(r); {
		case err != nil:
			return err
		case c == nil:
		case c.State == queuerows.ClaimHolds:
			return p.runs.Proceed(r)
		case c.State == queuerows.ClaimSuspended: // The previous run was paused and then reset.
			return p.waitAgain(c)
		default:
			return nil
		}
	}
	d, _, err := definitions.Read(p.tx, r.Type)
	if err != nil {
		return err
	}
	if len(d.Queue.Name) == 0 { // The workflow no longer has a queue.
		return p.runs.Proceed(r)
	}
	kept, err := rows.ReadDetails(p.tx, r.Number)
	if err != nil {
		return err
	}
	q, err := p.queueForCode(&d.Queue)
	if err != nil {
		return err
	}
	if q == nil { // The queue was deleted. Create it again, because a started run is never refused.
		q = p.newQueue(&d.Queue)
	}
	key := KeyOf(kept.Attributes[string(d.KeyAttribute)])
	return p.ask(q, r, &queuerows.Claim{Number: r.First, Queue: q.Name, Key: key, Priority: cmp.Or(kept.Priority, queuerows.DefaultPriority)})
}

// KeyOf converts the value of a search attribute to a queue key. Control characters become spaces, because stored keys
// and commands cannot contain them.
func KeyOf(v attr.Value) (key []byte) {
	switch v := v.(type) {
	case string:
		key = []byte(v)
		for i := range key {
			key[i] = max(key[i], ' ')
		}
	case float64:
		key = strconv.AppendFloat(nil, v, 'f', -1, 64)
		key = key[:min(len(key), event.MaxNameBytes)]
	case attr.LargeNumber:
		key = []byte(v.Digits[:min(len(v.Digits), event.MaxNameBytes)])
	case bool:
		key = strconv.AppendBool(nil, v)
	case int64:
		key = time.Unix(0, v).UTC().AppendFormat(nil, time.RFC3339Nano)
	}
	return key
}

// ReleaseChain frees r's place in its queue, after r has ended without a successor.
func (p *Permits) ReleaseChain(r *rows.Run) error {
	c, err := p.ChainClaim(r)
	if c == nil || err != nil {
		return err
	}
	return p.Release(c)
}

// ResumeClaims is called when a paused run is resumed. It puts the run and its steps back among the waiting work of
// their queues.
func (p *Permits) ResumeClaims(r *rows.Run) error {
	claims, err := p.stepClaims(r)
	if err != nil {
		return err
	}
	own, err := p.ChainClaim(r)
	for _, c := range append(claims, own) {
		if err == nil && c != nil && c.State == queuerows.ClaimSuspended {
			err = p.waitAgain(c)
		}
	}
	return err
}
