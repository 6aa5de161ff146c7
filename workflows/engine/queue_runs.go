package engine

import (
	"cmp"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
)

// A run of a workflow with a queue waits as a delayed run does, until its chain has a permit. The chain keeps
// the permit until its last run ends. The key is the value that an attribute has when the run asks.

// maxAncestors is how far up a deadlock is looked for.
const maxAncestors = 100

// refusal returns why a queue takes no more work of a run or of its child, as an *event.Error. It changes nothing.
func (p *permitTable) refusal(name []byte, r *run) error {
	for range maxAncestors {
		if r == nil || r.status != statusRunning {
			break
		}
		c, err := p.chainClaim(r)
		if err != nil {
			return err
		}
		if c != nil && string(c.queue) == string(name) {
			return invalid("run %s holds a permit of queue %s, and could wait for ever for work of its own there: use another queue", r.name(), name)
		}
		if r, err = p.runs.Run(r.parent); err != nil {
			return err
		}
	}
	q, err := p.queue(name)
	if err == nil && q != nil && q.waiting+q.suspended >= q.maxWaiting() {
		err = event.Errorf(event.CodeQuotaExceeded, "queue %s has %d runs and steps that wait, the most there may be: try later, or raise its max-waiting", name, q.waiting+q.suspended)
	}
	return err
}

// chainClaim returns the claim of a run's chain, nil if it has none.
func (p *permitTable) chainClaim(r *run) (*claim, error) {
	if !r.marked(markQueued) {
		return nil, nil
	}
	return p.claim(r.first, 0)
}

// beginQueued lets a run proceed if its chain has a permit or needs none, and has it wait otherwise.
func (p *permitTable) beginQueued(r *run) error {
	r.set(flagDelayed, true)
	if r.first != r.number { // a new chain has no claim
		switch c, err := p.chainClaim(r); {
		case err != nil:
			return err
		case c == nil:
		case c.state == claimHolds:
			return p.runs.Proceed(r)
		case c.state == claimSuspended: // the run before it was paused, and is reset
			return p.waitAgain(c)
		default:
			return nil
		}
	}
	d, _, err := readDefinition(p.tx, r.typ)
	if err != nil {
		return err
	}
	if len(d.queue.name) == 0 { // any more
		return p.runs.Proceed(r)
	}
	kept, err := readDetails(p.tx, r.number)
	if err != nil {
		return err
	}
	q, err := p.queue(d.queue.name)
	if err != nil {
		return err
	}
	if q == nil { // it was deleted. A run that has started is never refused
		q = p.newQueue(&d.queue)
	}
	key := keyOf(kept.attributes[string(d.keyAttribute)])
	return p.ask(q, r, &claim{number: r.first, queue: q.name, key: key, priority: cmp.Or(kept.priority, defaultPriority)})
}

// keyOf returns an attribute's value as a key. Control characters, which rows and commands cannot have, become spaces.
func keyOf(v value) (key []byte) {
	switch v := v.(type) {
	case string:
		key = []byte(v)
		for i := range key {
			key[i] = max(key[i], ' ')
		}
	case float64:
		key = strconv.AppendFloat(nil, v, 'f', -1, 64)
		key = key[:min(len(key), event.MaxNameBytes)]
	case largeNumber:
		key = []byte(v.digits[:min(len(v.digits), event.MaxNameBytes)])
	case bool:
		key = strconv.AppendBool(nil, v)
	case int64:
		key = time.Unix(0, v).UTC().AppendFormat(nil, time.RFC3339Nano)
	}
	return key
}

// releaseChain ends the claim of a chain whose last run has ended.
func (p *permitTable) releaseChain(r *run) error {
	c, err := p.chainClaim(r)
	if c == nil || err != nil {
		return err
	}
	return p.release(c)
}

// resumeClaims lets the claims of a run that was paused wait again.
func (p *permitTable) resumeClaims(r *run) error {
	claims, err := p.stepClaims(r)
	if err != nil {
		return err
	}
	own, err := p.chainClaim(r)
	for _, c := range append(claims, own) {
		if err == nil && c != nil && c.state == claimSuspended {
			err = p.waitAgain(c)
		}
	}
	return err
}

// queued reports whether a run waits for its permit.
func (r *run) queued() bool { return r.marked(markQueued) && r.is(flagDelayed) && !r.is(flagTimed) }
