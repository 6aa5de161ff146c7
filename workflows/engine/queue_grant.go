package engine

import (
	"cmp"
	"fmt"
	"math"

	"github.com/edri-io/edri/core"
)

// A claim goes through these states. Operations only change claims and limits. At the end of each, grantPermits
// grants what has become possible, so a new leader recounts nothing.
//
//	ask ──▶ waits ──── its turn ───▶ holds ──▶ release
//	         │  ▲ ◀── too late for its worker ──┘
//	its turn,▼  │ resume
//	paused  suspended

// maxTurns is how many turns, or keys of a sweep, one operation looks at. A timer goes on.
const maxTurns = 256

// noteQueue says that a queue has changed.
type noteQueue struct{}

// queuedRuns gives the queues access to the runs of the current operation.
type queuedRuns interface {
	// Run returns a run, or nil if there is none with the number.
	Run(number uint64) (*run, error)
	// Chain returns the last run of a chain, or nil if it is not known.
	Chain(first uint64) (*run, error)
	// Proceed lets workers have a run that has got its permit.
	Proceed(r *run) error
}

// permitTable changes queues and claims during one operation, which must end with grantPermits.
type permitTable struct {
	tx     *core.Tx
	timers *runTimers
	runs   queuedRuns
	queues []*permitQueue // in the order in which they were read
	due    *[]string
}

// newPermitTable begins an operation. due outlives it: timers add the names of their queues there, and these
// queues grant nothing until the caller has emptied the list.
func newPermitTable(tx *core.Tx, timers *runTimers, runs queuedRuns, due *[]string) permitTable {
	return permitTable{tx: tx, timers: timers, runs: runs, due: due}
}

// queue returns a queue, nil if there is none of the name. grantPermits writes its row.
func (p *permitTable) queue(name []byte) (*permitQueue, error) {
	for _, q := range p.queues {
		if string(q.name) == string(name) {
			return q, nil
		}
	}
	row, err := p.tx.Get(nameKey(kindQueue, name))
	if row == nil || err != nil {
		return nil, err
	}
	q, err := parseQueue(name, row)
	if err == nil {
		p.queues = append(p.queues, q)
	}
	return q, err
}

func (p *permitTable) key(q *permitQueue, name []byte) (*queueKey, error) {
	row, err := p.tx.Get(q.keyRow(name))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return p.newKey(q, name)
	}
	return parseKey(name, row)
}

// claim returns a claim, nil if there is none.
func (p *permitTable) claim(number, seq uint64) (*claim, error) {
	row, err := p.tx.Get(claimKey(number, seq))
	if row == nil || err != nil {
		return nil, err
	}
	return parseClaim(number, seq, row)
}

func (p *permitTable) putClaim(c *claim) { p.tx.Put(claimKey(c.number, c.seq), c.append(nil)) }

// ask makes a claim of a run.
func (p *permitTable) ask(q *permitQueue, r *run, c *claim) error {
	k, err := p.key(q, c.key)
	if err != nil {
		return err
	}
	q.serial++
	c.arrival, c.since = q.serial, uint64(entryTime(p.tx))
	if now := entryTime(p.tx); q.firstPriority() < 0 && k.waiting() == 0 && !r.is(flagPaused) && q.hasRoom(now) && q.hasRoomFor(k, now) {
		k.lines[c.priority-1].round = q.orders[c.priority-1].round + 1 // that was its turn
		err = p.grant(q, k, c, r)
	} else {
		p.lineUp(q, k, c)
	}
	p.putKey(q, k)
	return err
}

// shift takes a claim out of its state, and calls then, which gives it another or deletes it.
func (p *permitTable) shift(c *claim, then func(*permitQueue, *queueKey, *claim)) error {
	q, err := p.queue(c.queue)
	if err != nil {
		return err
	}
	if q == nil {
		return fmt.Errorf("%w: claim of queue %s, which there is not", errRow, c.queue)
	}
	k, err := p.key(q, c.key)
	if err != nil {
		return err
	}
	switch c.state {
	case claimWaits:
		p.leaveLine(q, k, c)
	case claimHolds:
		q.held--
		k.held--
	case claimSuspended:
		q.suspended--
	}
	then(q, k, c)
	p.putKey(q, k)
	return nil
}

// release ends a claim, in whatever state.
func (p *permitTable) release(c *claim) error {
	if len(c.timer) > 0 {
		if err := p.timers.cancelTimer(c.timer); err != nil {
			return err
		}
	}
	return p.shift(c, func(*permitQueue, *queueKey, *claim) { p.tx.Delete(claimKey(c.number, c.seq)) })
}

// waitAgain gives a claim its old place in its line.
func (p *permitTable) waitAgain(c *claim) error { return p.shift(c, p.lineUp) }

func (p *permitTable) lineUp(q *permitQueue, k *queueKey, c *claim) {
	l := &k.lines[c.priority-1]
	if l.waiting == 0 || c.arrival < l.head {
		l.head = c.arrival
	}
	l.waiting++
	q.waiting++
	p.tx.Put(q.lineRow(k.name, int(c.priority-1), c.arrival), pair(c.number, c.seq))
	p.tx.Put(pairKey(kindOldest, q.id, c.arrival), pair(c.since, 0)[:8])
	c.state = claimWaits
	p.putClaim(c)
}

func (p *permitTable) leaveLine(q *permitQueue, k *queueKey, c *claim) {
	k.lines[c.priority-1].waiting--
	q.waiting--
	p.tx.Delete(q.lineRow(k.name, int(c.priority-1), c.arrival))
	p.tx.Delete(pairKey(kindOldest, q.id, c.arrival))
}

// grant gives a claim of a run its permit.
func (p *permitTable) grant(q *permitQueue, k *queueKey, c *claim, r *run) (err error) {
	q.held++
	q.granted++
	k.held++
	q.rate().take(&q.pace, entryTime(p.tx))
	q.rateOf(k).take(&k.pace, entryTime(p.tx))
	c.state = claimHolds
	if c.seq == 0 {
		err = p.runs.Proceed(r)
	} else {
		p.deliverGrant(r, c, q.rate().permits != 0 || q.rateOf(k).permits != 0)
	}
	p.putClaim(c)
	return err
}

// putKey writes a key's row, and keeps the rows that follow from it: turns, rank and timer.
func (p *permitTable) putKey(q *permitQueue, k *queueKey) {
	now := entryTime(p.tx)
	room := q.hasRoomFor(k, now)
	for i := range k.lines {
		switch l, order := &k.lines[i], &q.orders[i]; {
		case (!room || l.waiting == 0) && l.serial != 0:
			p.endTurn(q, k, i)
		case room && l.waiting > 0 && l.serial == 0:
			q.serial++
			l.round, l.serial = max(l.round, order.round+uint64(flag(order.serial > order.began))), q.serial
			order.turns++
			p.tx.Put(q.turnRow(i, l.round, l.serial), append([]byte{rowVersion}, k.name...))
		}
	}
	if rank := k.rankNow(); rank != k.rank {
		if k.rank != 0 {
			p.tx.Delete(q.busyRow(k.rank, k.name))
		}
		k.rank = rank
		if rank != 0 {
			p.tx.Put(q.busyRow(rank, k.name), []byte{rowVersion})
		}
	}
	next, idle := q.rateOf(k).next(k.pace), k.held == 0 && k.waiting() == 0
	if idle && next <= now && k.limits == [keyLimitCount]uint64{} {
		p.tx.Delete(q.keyRow(k.name))
		return
	}
	if next > now && (idle || k.waiting() > 0) {
		p.wake(&k.pace, next, timerKey, q, k.name)
	}
	p.tx.Put(q.keyRow(k.name), k.append(nil))
}

// endTurn deletes a key's turn. If the key has used it, its next is in the next round.
func (p *permitTable) endTurn(q *permitQueue, k *queueKey, i int) {
	l := &k.lines[i]
	p.tx.Delete(q.turnRow(i, l.round, l.serial))
	q.orders[i].turns--
	l.round, l.serial, l.used = l.round+min(l.used, 1), 0, 0
}

// grantPermits grants the permits that the loaded queues have free, and writes their rows.
func (p *permitTable) grantPermits() error {
	left := maxTurns
	for _, q := range p.queues { // a grant touches no other queue
		if p.awaitsFired(q) {
			p.tx.Put(nameKey(kindQueue, q.name), q.append(nil))
			continue
		}
		if err := p.sweep(q); err != nil {
			return err
		}
		for ; left > 0 && q.firstPriority() >= 0 && q.hasRoom(entryTime(p.tx)); left-- {
			if err := p.takeTurn(q, q.firstPriority()); err != nil {
				return err
			}
		}
		switch {
		case len(q.sweep) > 0:
			p.wake(&q.pace, entryTime(p.tx), timerQueue, q, nil)
		case q.firstPriority() >= 0 && !q.paused && !isFull(q.held, q.limits[limitAtOnce]):
			p.wake(&q.pace, max(q.rate().next(q.pace), entryTime(p.tx)), timerQueue, q, nil)
		}
		p.tx.Put(nameKey(kindQueue, q.name), q.append(nil))
	}
	p.queues = nil
	return nil
}

// takeTurn grants a permit to the first key of a priority.
func (p *permitTable) takeTurn(q *permitQueue, i int) error {
	order := &q.orders[i]
	// Here and below the scan begins behind the deleted rows, which it would have to step over.
	row, err := p.firstRow(q.turnRow(i, order.round, order.serial), q.turnRow(i+1, 0, 0))
	if err != nil {
		return err
	}
	k, err := p.key(q, row[1:])
	if err != nil {
		return err
	}
	defer p.putKey(q, k)
	l := &k.lines[i]
	if l.round != order.round {
		order.began = q.serial
	}
	order.round, order.serial = l.round, l.serial
	if !q.hasRoomFor(k, entryTime(p.tx)) {
		return nil // its limit was lowered, and the sweep has not come here yet
	}
	c, r, err := p.firstInLine(q, k, i)
	if err != nil {
		return err
	}
	l.head = c.arrival
	p.leaveLine(q, k, c)
	if r.is(flagPaused) {
		c.state = claimSuspended
		q.suspended++
		p.putClaim(c)
		return nil
	}
	l.used++
	if l.used >= cmp.Or(k.limits[keyWeight], 1) {
		p.endTurn(q, k, i)
	}
	return p.grant(q, k, c, r)
}

// firstInLine returns the oldest claim of a key and priority, with its run.
func (p *permitTable) firstInLine(q *permitQueue, k *queueKey, i int) (c *claim, r *run, err error) {
	row, err := p.firstRow(q.lineRow(k.name, i, k.lines[i].head), q.lineRow(k.name, i, math.MaxUint64))
	if err != nil {
		return nil, nil, err
	}
	number, seq, err := parsePair(row, "work in a queue")
	if err != nil {
		return nil, nil, err
	}
	if c, err = p.claim(number, seq); err != nil {
		return nil, nil, err
	}
	if seq == 0 {
		r, err = p.runs.Chain(number)
	} else {
		r, err = p.runs.Run(number)
	}
	if err == nil && (c == nil || r == nil || r.status != statusRunning) {
		err = fmt.Errorf("%w: run %d has ended, and waits in queue %s", errRow, number, q.name)
	}
	return c, r, err
}

// firstRow returns a copy of the first row in [lo, hi), where there must be one.
func (p *permitTable) firstRow(lo, hi []byte) ([]byte, error) {
	it := p.tx.Scan(lo, hi, false)
	defer it.Close()
	if it.Next() && len(it.Value()) > 0 {
		return clone(it.Value()), nil
	}
	return nil, cmp.Or(it.Err(), fmt.Errorf("%w: a queue counts a row %q that there is not", errRow, lo[0]))
}

// sweep looks at some keys again, after the limits for keys have changed.
func (p *permitTable) sweep(q *permitQueue) error {
	if len(q.sweep) == 0 {
		return nil
	}
	rows, err := keysIn(p.tx, q.sweep, numberKey(kindQueueKey, q.id+1), maxTurns+1)
	q.sweep = nil
	if len(rows) > maxTurns {
		q.sweep, rows = rows[maxTurns], rows[:maxTurns]
	}
	for _, row := range rows {
		k, err := p.key(q, row[len(q.keyRow(nil)):])
		if err != nil {
			return err
		}
		p.putKey(q, k)
	}
	return err
}
