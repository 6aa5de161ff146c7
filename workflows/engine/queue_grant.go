package engine

import (
	"cmp"
	"fmt"
	"math"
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

// queue returns a queue, nil if there is none of the name. The work writes its row at its end.
func (w *work) queue(name []byte) (*permitQueue, error) {
	for _, q := range w.queues {
		if string(q.name) == string(name) {
			return q, nil
		}
	}
	row, err := w.tx.Get(nameKey(kindQueue, name))
	if row == nil || err != nil {
		return nil, err
	}
	q, err := parseQueue(name, row)
	if err == nil {
		w.queues = append(w.queues, q)
	}
	return q, err
}

func (w *work) key(q *permitQueue, name []byte) (*queueKey, error) {
	row, err := w.tx.Get(q.keyRow(name))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return w.newKey(q, name)
	}
	return parseKey(name, row)
}

// claim returns a claim, nil if there is none.
func (w *work) claim(number, seq uint64) (*claim, error) {
	row, err := w.tx.Get(claimKey(number, seq))
	if row == nil || err != nil {
		return nil, err
	}
	return parseClaim(number, seq, row)
}

func (w *work) putClaim(c *claim) { w.tx.Put(claimKey(c.number, c.seq), c.append(nil)) }

// ask makes a claim of a run.
func (w *work) ask(q *permitQueue, r *run, c *claim) error {
	k, err := w.key(q, c.key)
	if err != nil {
		return err
	}
	q.serial++
	c.arrival, c.since = q.serial, uint64(w.now())
	if now := w.now(); q.firstPriority() < 0 && k.waiting() == 0 && !r.is(flagPaused) && q.hasRoom(now) && q.hasRoomFor(k, now) {
		k.lines[c.priority-1].round = q.orders[c.priority-1].round + 1 // that was its turn
		err = w.grant(q, k, c, r)
	} else {
		w.lineUp(q, k, c)
	}
	w.putKey(q, k)
	return err
}

// shift takes a claim out of its state, and calls then, which gives it another or deletes it.
func (w *work) shift(c *claim, then func(*permitQueue, *queueKey, *claim)) error {
	q, err := w.queue(c.queue)
	if err != nil {
		return err
	}
	if q == nil {
		return fmt.Errorf("%w: claim of queue %s, which there is not", errRow, c.queue)
	}
	k, err := w.key(q, c.key)
	if err != nil {
		return err
	}
	switch c.state {
	case claimWaits:
		w.leaveLine(q, k, c)
	case claimHolds:
		q.held--
		k.held--
	case claimSuspended:
		q.suspended--
	}
	then(q, k, c)
	w.putKey(q, k)
	return nil
}

// release ends a claim, in whatever state.
func (w *work) release(c *claim) error {
	if len(c.timer) > 0 {
		if err := w.cancelTimer(c.timer); err != nil {
			return err
		}
	}
	return w.shift(c, func(*permitQueue, *queueKey, *claim) { w.tx.Delete(claimKey(c.number, c.seq)) })
}

// waitAgain gives a claim its old place in its line.
func (w *work) waitAgain(c *claim) error { return w.shift(c, w.lineUp) }

func (w *work) lineUp(q *permitQueue, k *queueKey, c *claim) {
	l := &k.lines[c.priority-1]
	if l.waiting == 0 || c.arrival < l.head {
		l.head = c.arrival
	}
	l.waiting++
	q.waiting++
	w.tx.Put(q.lineRow(k.name, int(c.priority-1), c.arrival), pair(c.number, c.seq))
	w.tx.Put(pairKey(kindOldest, q.id, c.arrival), pair(c.since, 0)[:8])
	c.state = claimWaits
	w.putClaim(c)
}

func (w *work) leaveLine(q *permitQueue, k *queueKey, c *claim) {
	k.lines[c.priority-1].waiting--
	q.waiting--
	w.tx.Delete(q.lineRow(k.name, int(c.priority-1), c.arrival))
	w.tx.Delete(pairKey(kindOldest, q.id, c.arrival))
}

// grant gives a claim of a run its permit.
func (w *work) grant(q *permitQueue, k *queueKey, c *claim, r *run) (err error) {
	q.held++
	q.granted++
	k.held++
	q.rate().take(&q.pace, w.now())
	q.rateOf(k).take(&k.pace, w.now())
	c.state = claimHolds
	if c.seq == 0 {
		err = w.proceed(r)
	} else {
		w.deliverGrant(r, c, q.rate().permits != 0 || q.rateOf(k).permits != 0)
	}
	w.putClaim(c)
	return err
}

// putKey writes a key's row, and keeps the rows that follow from it: turns, rank and timer.
func (w *work) putKey(q *permitQueue, k *queueKey) {
	now := w.now()
	room := q.hasRoomFor(k, now)
	for i := range k.lines {
		switch l, order := &k.lines[i], &q.orders[i]; {
		case (!room || l.waiting == 0) && l.serial != 0:
			w.endTurn(q, k, i)
		case room && l.waiting > 0 && l.serial == 0:
			q.serial++
			l.round, l.serial = max(l.round, order.round+uint64(flag(order.serial > order.began))), q.serial
			order.turns++
			w.tx.Put(q.turnRow(i, l.round, l.serial), append([]byte{rowVersion}, k.name...))
		}
	}
	if rank := k.rankNow(); rank != k.rank {
		if k.rank != 0 {
			w.tx.Delete(q.busyRow(k.rank, k.name))
		}
		k.rank = rank
		if rank != 0 {
			w.tx.Put(q.busyRow(rank, k.name), []byte{rowVersion})
		}
	}
	next, idle := q.rateOf(k).next(k.pace), k.held == 0 && k.waiting() == 0
	if idle && next <= now && k.limits == [keyLimitCount]uint64{} {
		w.tx.Delete(q.keyRow(k.name))
		return
	}
	if next > now && (idle || k.waiting() > 0) {
		w.wake(&k.pace, next, timerKey, q, k.name)
	}
	w.tx.Put(q.keyRow(k.name), k.append(nil))
}

// endTurn deletes a key's turn. If the key has used it, its next is in the next round.
func (w *work) endTurn(q *permitQueue, k *queueKey, i int) {
	l := &k.lines[i]
	w.tx.Delete(q.turnRow(i, l.round, l.serial))
	q.orders[i].turns--
	l.round, l.serial, l.used = l.round+min(l.used, 1), 0, 0
}

// grantPermits grants the permits that the work's queues have free, and writes their rows.
func (w *work) grantPermits() error {
	left := maxTurns
	for _, q := range w.queues { // a grant touches no other queue
		if w.m.awaitsFired(q) {
			w.tx.Put(nameKey(kindQueue, q.name), q.append(nil))
			continue
		}
		if err := w.sweep(q); err != nil {
			return err
		}
		for ; left > 0 && q.firstPriority() >= 0 && q.hasRoom(w.now()); left-- {
			if err := w.takeTurn(q, q.firstPriority()); err != nil {
				return err
			}
		}
		switch {
		case len(q.sweep) > 0:
			w.wake(&q.pace, w.now(), timerQueue, q, nil)
		case q.firstPriority() >= 0 && !q.paused && !isFull(q.held, q.limits[limitAtOnce]):
			w.wake(&q.pace, max(q.rate().next(q.pace), w.now()), timerQueue, q, nil)
		}
		w.tx.Put(nameKey(kindQueue, q.name), q.append(nil))
	}
	w.queues = nil
	return nil
}

// takeTurn grants a permit to the first key of a priority.
func (w *work) takeTurn(q *permitQueue, i int) error {
	order := &q.orders[i]
	// Here and below the scan begins behind the deleted rows, which it would have to step over.
	row, err := w.firstRow(q.turnRow(i, order.round, order.serial), q.turnRow(i+1, 0, 0))
	if err != nil {
		return err
	}
	k, err := w.key(q, row[1:])
	if err != nil {
		return err
	}
	defer w.putKey(q, k)
	l := &k.lines[i]
	if l.round != order.round {
		order.began = q.serial
	}
	order.round, order.serial = l.round, l.serial
	if !q.hasRoomFor(k, w.now()) {
		return nil // its limit was lowered, and the sweep has not come here yet
	}
	c, r, err := w.firstInLine(q, k, i)
	if err != nil {
		return err
	}
	l.head = c.arrival
	w.leaveLine(q, k, c)
	if r.is(flagPaused) {
		c.state = claimSuspended
		q.suspended++
		w.putClaim(c)
		return nil
	}
	l.used++
	if l.used >= cmp.Or(k.limits[keyWeight], 1) {
		w.endTurn(q, k, i)
	}
	return w.grant(q, k, c, r)
}

// firstInLine returns the oldest claim of a key and priority, with its run.
func (w *work) firstInLine(q *permitQueue, k *queueKey, i int) (c *claim, r *run, err error) {
	row, err := w.firstRow(q.lineRow(k.name, i, k.lines[i].head), q.lineRow(k.name, i, math.MaxUint64))
	if err != nil {
		return nil, nil, err
	}
	number, seq, err := parsePair(row, "work in a queue")
	if err != nil {
		return nil, nil, err
	}
	if c, err = w.claim(number, seq); err != nil {
		return nil, nil, err
	}
	if seq == 0 {
		r, err = w.chain(number)
	} else {
		r, err = w.run(number)
	}
	if err == nil && (c == nil || r == nil || r.status != statusRunning) {
		err = fmt.Errorf("%w: run %d has ended, and waits in queue %s", errRow, number, q.name)
	}
	return c, r, err
}

// firstRow returns a copy of the first row in [lo, hi), where there must be one.
func (w *work) firstRow(lo, hi []byte) ([]byte, error) {
	it := w.tx.Scan(lo, hi, false)
	defer it.Close()
	if it.Next() && len(it.Value()) > 0 {
		return clone(it.Value()), nil
	}
	return nil, cmp.Or(it.Err(), fmt.Errorf("%w: a queue counts a row %q that there is not", errRow, lo[0]))
}

// sweep looks at some keys again, after the limits for keys have changed.
func (w *work) sweep(q *permitQueue) error {
	if len(q.sweep) == 0 {
		return nil
	}
	rows, err := w.keysIn(q.sweep, numberKey(kindQueueKey, q.id+1), maxTurns+1)
	q.sweep = nil
	if len(rows) > maxTurns {
		q.sweep, rows = rows[maxTurns], rows[:maxTurns]
	}
	for _, row := range rows {
		k, err := w.key(q, row[len(q.keyRow(nil)):])
		if err != nil {
			return err
		}
		w.putKey(q, k)
	}
	return err
}
