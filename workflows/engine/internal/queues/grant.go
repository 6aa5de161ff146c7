package queues

import (
	"cmp"
	"fmt"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// A claim is the request of a run or step for a queue's permit to start. It goes through the states below. Operations
// only change claims and limits. At the end of each operation, GrantPermits grants the free permits, so a new leader
// has nothing to recount.
//
//	ask ──▶ waits ──── its turn ───▶ holds ──▶ release
//	         │  ▲ ◀── too late for its worker ──┘
//	its turn,▼  │ resume
//	paused  suspended

// MaxTurns limits the queue work of one operation: how many waiting runs and steps it serves, and how many keys it
// checks after a change of limits. A timer continues with the rest.
const MaxTurns = 256

// Runs gives the queues access to the runs of the current operation.
type Runs interface {
	// Run returns a run, or nil if there is none with the number.
	Run(number uint64) (*rows.Run, error)
	// Chain returns the last run of a chain, or nil if it is not known. A chain is a run together with the runs that
	// replace it, for example by continue-as-new.
	Chain(first uint64) (*rows.Run, error)
	// Proceed makes a run available to workers after its queue has let it start.
	Proceed(r *rows.Run) error
}

// Permits decides during one operation which runs and steps in queues may start. The operation must call GrantPermits
// at its end.
type Permits struct {
	tx     *core.Tx
	timers *runtimers.Timers
	runs   Runs
	queues []*queuerows.Queue // the loaded queues, in the order of loading
	due    *[]string
}

// New returns the Permits for one operation.
//
// The last argument collects the names of the queues whose timers have fired, across operations. These queues start no
// work until the caller has emptied the list.
func New(tx *core.Tx, timers *runtimers.Timers, runs Runs, due *[]string) Permits {
	return Permits{tx: tx, timers: timers, runs: runs, due: due}
}

// queue loads a queue, or returns nil if it does not exist. GrantPermits writes the queue's row back.
func (p *Permits) queue(name []byte) (*queuerows.Queue, error) {
	for _, q := range p.queues {
		if string(q.Name) == string(name) {
			return q, nil
		}
	}
	row, err := p.tx.Get(rows.NameKey(rows.KindQueue, name))
	if row == nil || err != nil {
		return nil, err
	}
	q, err := queuerows.ParseQueue(name, row)
	if err == nil {
		p.queues = append(p.queues, q)
	}
	return q, err
}

func (p *Permits) key(q *queuerows.Queue, name []byte) (*queuerows.Key, error) {
	row, err := p.tx.Get(q.KeyRow(name))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return p.newKey(q, name)
	}
	return queuerows.ParseKey(name, row)
}

// claim reads a claim, or returns nil if there is none. A claim is the request of a run or step for a queue's permit to
// start.
func (p *Permits) claim(number, seq uint64) (*queuerows.Claim, error) {
	row, err := p.tx.Get(queuerows.ClaimKey(number, seq))
	if row == nil || err != nil {
		return nil, err
	}
	return queuerows.ParseClaim(number, seq, row)
}

func (p *Permits) putClaim(c *queuerows.Claim) {
	p.tx.Put(queuerows.ClaimKey(c.Number, c.Seq), c.Append(nil))
}

// ask adds a run or step to a queue. The work may start at once if the queue's limits allow that and no other work is
// ahead of it.
func (p *Permits) ask(q *queuerows.Queue, r *rows.Run, c *queuerows.Claim) error {
	k, err := p.key(q, c.Key)
	if err != nil {
		return err
	}
	q.Serial++
	c.Arrival, c.Since = q.Serial, uint64(rows.Now(p.tx))
	if now := rows.Now(p.tx); q.FirstPriority() < 0 && k.Waiting() == 0 && !r.Is(rows.FlagPaused) && q.HasRoom(now) && q.HasRoomFor(k, now) {
		// This start uses up the key's turn in the round-robin order.
		k.Lines[c.Priority-1].Round = q.Orders[c.Priority-1].Round + 1
		err = p.grant(q, k, c, r)
	} else {
		p.lineUp(q, k, c)
	}
	p.putKey(q, k)
	return err
}

// changeState changes the state of a run or step in its queue. It subtracts the work from the queue's counts for its
// old state. The callback must then give c a new state, or delete it.
func (p *Permits) changeState(c *queuerows.Claim, then func(*queuerows.Queue, *queuerows.Key, *queuerows.Claim)) error {
	q, err := p.queue(c.Queue)
	if err != nil {
		return err
	}
	if q == nil {
		return fmt.Errorf("%w: claim of queue %s, which there is not", rows.ErrCorrupt, c.Queue)
	}
	k, err := p.key(q, c.Key)
	if err != nil {
		return err
	}
	switch c.State {
	case queuerows.ClaimWaits:
		p.leaveLine(q, k, c)
	case queuerows.ClaimHolds:
		q.Held--
		k.Held--
	case queuerows.ClaimSuspended:
		q.Suspended--
	}
	then(q, k, c)
	p.putKey(q, k)
	return nil
}

// Release removes a run or step from its queue, whether it is waiting, running or suspended.
func (p *Permits) Release(c *queuerows.Claim) error {
	if len(c.Timer) > 0 {
		if err := p.timers.Cancel(c.Timer); err != nil {
			return err
		}
	}
	return p.changeState(c, func(*queuerows.Queue, *queuerows.Key, *queuerows.Claim) {
		p.tx.Delete(queuerows.ClaimKey(c.Number, c.Seq))
	})
}

// waitAgain puts a run or step back among the waiting work of its queue, at its old place.
func (p *Permits) waitAgain(c *queuerows.Claim) error { return p.changeState(c, p.lineUp) }

func (p *Permits) lineUp(q *queuerows.Queue, k *queuerows.Key, c *queuerows.Claim) {
	l := &k.Lines[c.Priority-1]
	if l.Waiting == 0 || c.Arrival < l.Head {
		l.Head = c.Arrival
	}
	l.Waiting++
	q.Waiting++
	p.tx.Put(q.LineRow(k.Name, int(c.Priority-1), c.Arrival), rows.Pair(c.Number, c.Seq))
	p.tx.Put(rows.PairKey(rows.KindOldest, q.ID, c.Arrival), rows.Pair(c.Since, 0)[:8])
	c.State = queuerows.ClaimWaits
	p.putClaim(c)
}

func (p *Permits) leaveLine(q *queuerows.Queue, k *queuerows.Key, c *queuerows.Claim) {
	k.Lines[c.Priority-1].Waiting--
	q.Waiting--
	p.tx.Delete(q.LineRow(k.Name, int(c.Priority-1), c.Arrival))
	p.tx.Delete(rows.PairKey(rows.KindOldest, q.ID, c.Arrival))
}

// grant lets a queued run or step start, and counts it against the limits of the queue and of the key.
func (p *Permits) grant(q *queuerows.Queue, k *queuerows.Key, c *queuerows.Claim, r *rows.Run) (err error) {
	q.Held++
	q.Granted++
	k.Held++
	q.Rate().Take(&q.Pace, rows.Now(p.tx))
	q.RateOf(k).Take(&k.Pace, rows.Now(p.tx))
	c.State = queuerows.ClaimHolds
	if c.Seq == 0 {
		err = p.runs.Proceed(r)
	} else {
		p.deliverGrant(r, c, q.Rate().Permits != 0 || q.RateOf(k).Permits != 0)
	}
	p.putClaim(c)
	return err
}

// putKey writes the row of a queue key. It also updates the key's round-robin turns, its entry in the index of busy
// keys, and its timer. It deletes a row that is no longer needed.
func (p *Permits) putKey(q *queuerows.Queue, k *queuerows.Key) {
	now := rows.Now(p.tx)
	room := q.HasRoomFor(k, now)
	for i := range k.Lines {
		switch l, order := &k.Lines[i], &q.Orders[i]; {
		case (!room || l.Waiting == 0) && l.Serial != 0:
			p.endTurn(q, k, i)
		case room && l.Waiting > 0 && l.Serial == 0:
			q.Serial++
			l.Round, l.Serial = max(l.Round, order.Round+uint64(rows.BoolByte(order.Serial > order.Began))), q.Serial
			order.Turns++
			p.tx.Put(q.TurnRow(i, l.Round, l.Serial), append([]byte{rows.Version}, k.Name...))
		}
	}
	if rank := k.RankNow(); rank != k.Rank {
		if k.Rank != 0 {
			p.tx.Delete(q.BusyRow(k.Rank, k.Name))
		}
		k.Rank = rank
		if rank != 0 {
			p.tx.Put(q.BusyRow(rank, k.Name), []byte{rows.Version})
		}
	}
	next, idle := q.RateOf(k).Next(k.Pace), k.Held == 0 && k.Waiting() == 0
	if idle && next <= now && k.Limits == [queuerows.KeyLimitCount]uint64{} {
		p.tx.Delete(q.KeyRow(k.Name))
		return
	}
	if next > now && (idle || k.Waiting() > 0) {
		p.wake(&k.Pace, next, runtimers.Key, q, k.Name)
	}
	p.tx.Put(q.KeyRow(k.Name), k.Append(nil))
}

// endTurn removes a queue key from the round-robin order of one priority. If the key has started work in this turn, its
// next turn is in the next round.
func (p *Permits) endTurn(q *queuerows.Queue, k *queuerows.Key, i int) {
	l := &k.Lines[i]
	p.tx.Delete(q.TurnRow(i, l.Round, l.Serial))
	q.Orders[i].Turns--
	l.Round, l.Serial, l.Used = l.Round+min(l.Used, 1), 0, 0
}

// GrantPermits lets waiting runs and steps start, as far as the limits of the loaded queues allow. It then writes the
// rows of these queues.
func (p *Permits) GrantPermits() error {
	left := MaxTurns
	for _, q := range p.queues { // Starting work loads no other queue, so this list cannot grow.
		if p.awaitsFired(q) {
			p.tx.Put(rows.NameKey(rows.KindQueue, q.Name), q.Append(nil))
			continue
		}
		if err := p.sweep(q); err != nil {
			return err
		}
		for ; left > 0 && q.FirstPriority() >= 0 && q.HasRoom(rows.Now(p.tx)); left-- {
			if err := p.takeTurn(q, q.FirstPriority()); err != nil {
				return err
			}
		}
		switch {
		case len(q.Sweep) > 0:
			p.wake(&q.Pace, rows.Now(p.tx), runtimers.Queue, q, nil)
		case q.FirstPriority() >= 0 && !q.Paused && !queuerows.IsFull(q.Held, q.Limits[queuerows.LimitAtOnce]):
			p.wake(&q.Pace, max(q.Rate().Next(q.Pace), rows.Now(p.tx)), runtimers.Queue, q, nil)
		}
		p.tx.Put(rows.NameKey(rows.KindQueue, q.Name), q.Append(nil))
	}
	p.queues = nil
	return nil
}

// takeTurn lets one run or step start, for the key that is next in the round-robin order. i is the priority minus one.
func (p *Permits) takeTurn(q *queuerows.Queue, i int) error {
	order := &q.Orders[i]
	// This scan and the scan in firstInLine start after the deleted rows, because skipping deleted rows is slow.
	row, err := p.firstRow(q.TurnRow(i, order.Round, order.Serial), q.TurnRow(i+1, 0, 0))
	if err != nil {
		return err
	}
	k, err := p.key(q, row[1:])
	if err != nil {
		return err
	}
	defer p.putKey(q, k)
	l := &k.Lines[i]
	if l.Round != order.Round {
		order.Began = q.Serial
	}
	order.Round, order.Serial = l.Round, l.Serial
	if !q.HasRoomFor(k, rows.Now(p.tx)) {
		return nil // The key's limit was lowered, and the method sweep has not reached the key yet.
	}
	c, r, err := p.firstInLine(q, k, i)
	if err != nil {
		return err
	}
	l.Head = c.Arrival
	p.leaveLine(q, k, c)
	if r.Is(rows.FlagPaused) {
		c.State = queuerows.ClaimSuspended
		q.Suspended++
		p.putClaim(c)
		return nil
	}
	l.Used++
	if l.Used >= cmp.Or(k.Limits[queuerows.KeyWeight], 1) {
		p.endTurn(q, k, i)
	}
	return p.grant(q, k, c, r)
}

// firstInLine returns the entry that has waited longest in the queue with the given key and priority, and the run to
// which it belongs.
func (p *Permits) firstInLine(q *queuerows.Queue, k *queuerows.Key, i int) (c *queuerows.Claim, r *rows.Run, err error) {
	row, err := p.firstRow(q.LineRow(k.Name, i, k.Lines[i].Head), q.LineRow(k.Name, i, math.MaxUint64))
	if err != nil {
		return nil, nil, err
	}
	number, seq, err := rows.ParsePair(row, "work in a queue")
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
	if err == nil && (c == nil || r == nil || r.Status != rows.StatusRunning) {
		err = fmt.Errorf("%w: run %d has ended, and waits in queue %s", rows.ErrCorrupt, number, q.Name)
	}
	return c, r, err
}

// firstRow returns a copy of the first row in [lo, hi). An empty range means that the state is corrupt.
func (p *Permits) firstRow(lo, hi []byte) ([]byte, error) {
	it := p.tx.Scan(lo, hi, false)
	defer it.Close()
	if it.Next() && len(it.Value()) > 0 {
		return rows.Clone(it.Value()), nil
	}
	return nil, cmp.Or(it.Err(), fmt.Errorf("%w: a queue counts a row %q that there is not", rows.ErrCorrupt, lo[0]))
}

// sweep checks the next batch of keys again after the per-key limits have changed.
func (p *Permits) sweep(q *queuerows.Queue) error {
	if len(q.Sweep) == 0 {
		return nil
	}
	keys, err := rows.KeysIn(p.tx, q.Sweep, rows.NumberKey(rows.KindQueueKey, q.ID+1), MaxTurns+1)
	q.Sweep = nil
	if len(keys) > MaxTurns {
		q.Sweep, keys = keys[MaxTurns], keys[:MaxTurns]
	}
	for _, row := range keys {
		k, err := p.key(q, row[len(q.KeyRow(nil)):])
		if err != nil {
			return err
		}
		p.putKey(q, k)
	}
	return err
}
