package engine

import (
	"cmp"
	"errors"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// A step asks for a permit by a record, and gets it as an entry. The permit ends with the attempt's result, with
// the record that drops it, with the run's worker, or with the run.

// grantTime is how long a worker may use a grant of a queue with a rate. Grants pile up while no worker is
// there, and must not all be used at once. A worker rejects an older grant, and the step waits again.
const grantTime = time.Second

// askPermit is an edri.v1.AskPermit.
type askPermit struct {
	seq      uint64
	queue    queueOp
	key      []byte
	priority uint32
}

func decodeAskPermit(b []byte) (askPermit, error) {
	var c askPermit
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64(&c.seq)
		case 2:
			c.queue.declare(&f)
		case 3:
			f.SetBytes(&c.key)
		case 4:
			f.SetUint32(&c.priority)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

func checkAskPermit(c askPermit) error {
	return cmp.Or(checkSeq(c.seq), checkQueue(c.queue), checkKey(c.key), checkPriority(c.priority))
}

// askPermit executes the command. A refusal is the step's failure, and not the advance's.
func (p *permitTable) askPermit(r *run, c askPermit, data []byte) error {
	r.marks |= markNewKinds
	if err := p.dropPermit(r, c.seq); err != nil { // of an attempt that was lost
		return err
	}
	var q *permitQueue
	err := p.refusal(c.queue.name, r)
	if err == nil {
		q, err = p.declared(&c.queue)
	}
	if refused, ok := errors.AsType[*event.Error](err); ok {
		deliver(p.tx, r, workflows.KindPermitRefused, refusalData(c.seq, refused))
		return nil
	} else if err != nil {
		return err
	}
	d, err := readDetails(p.tx, r.number)
	if err = cmp.Or(err, r.opens()); err != nil {
		return err
	}
	priority := cmp.Or(uint64(c.priority), d.priority, defaultPriority)
	asked := &claim{number: r.number, seq: c.seq, queue: q.name, key: clone(c.key), priority: priority}
	p.limitClaim(asked, data)
	return p.ask(q, r, asked)
}

// refusalData is the entry that tells the code why the cluster has refused an operation.
func refusalData(seq uint64, why *event.Error) []byte {
	var data jsonwrite.Object
	return data.Number("seq", seq).JSON("error", failure(event.OwnTypePrefix+string(why.Code), why.Message)).Done()
}

func (p *permitTable) deliverGrant(r *run, c *claim, expires bool) {
	var data jsonwrite.Object
	data.Number("seq", c.seq).Text("queue", c.queue)
	if expires {
		data.Number("valid_ms", uint64(grantTime/time.Millisecond))
	}
	deliver(p.tx, r, workflows.KindPermitGranted, data.Done())
	c.entry = r.last
}

// rejectGrant has a step wait again whose grant, the entry that was read last, came too late.
func (p *permitTable) rejectGrant(r *run, e *entry) error {
	c, err := p.claim(r.number, numberOf(e.data, "seq"))
	if c == nil || err != nil || c.state != claimHolds || c.entry != r.read {
		return err
	}
	if c.isOverdue() {
		return p.refuseOverdue(r, c)
	}
	return p.waitAgain(c)
}

// dropPermit ends a step's claim, if it has one.
func (p *permitTable) dropPermit(r *run, seq uint64) error {
	if !r.marked(markNewKinds) || seq == 0 {
		return nil
	}
	c, err := p.claim(r.number, seq)
	if c == nil || err != nil {
		return err
	}
	r.open--
	return p.release(c)
}

// losePermits releases the permits of the steps that a lost worker had under way. The next worker uses the
// grants that are still in the inbox.
func (p *permitTable) losePermits(r *run) error {
	claims, err := p.stepClaims(r)
	for _, c := range claims {
		if err == nil && c.state == claimHolds && c.entry <= r.read {
			err = p.dropPermit(r, c.seq)
		}
	}
	return err
}

func (p *permitTable) stepClaims(r *run) (claims []*claim, _ error) {
	if !r.marked(markNewKinds) {
		return nil, nil
	}
	lo, hi := pairsOf(kindStepClaim, r.number)
	it := p.tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		c, err := parseClaim(r.number, second(it.Key()), it.Value())
		if err != nil {
			return nil, err
		}
		claims = append(claims, c)
	}
	return claims, it.Err()
}
