package engine

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/wire"
)

// A queue's other rows begin with its id, so that a queue that is made again inherits nothing.
//
//	key                                          row
//	'Q' name                                     permitQueue
//	'K' BE8 id, key                              queueKey, while it has work, settings or a rate to keep
//	'A' BE8 id, key 0 priority, BE8 arrival      work that waits, in its key's order: BE8 number, BE8 seq
//	'O' BE8 id, BE8 arrival                      the same work, in the queue's order: BE8 since
//	'T' BE8 id, priority, BE8 round, BE8 serial  turn of a key that has waiting work and room: the key
//	'B' BE8 id, rank, key                        key with much waiting work; rank: the bits of its count
//	'R' BE8 number, BE8 0                        claim of a chain of runs, by the number of its first
//	'P' BE8 number, BE8 seq                      claim of a step

const (
	priorities      = 5
	defaultPriority = 3

	defaultPer        = int64(time.Second)
	defaultMaxWaiting = 1_000_000
	defaultAlarmAfter = int64(time.Hour)
)

// The places of the settings in limits. Each is its field's number in edri.v1.QueueLimits, less one.
const (
	limitAtOnce = iota
	limitAtOncePerKey
	limitRate
	limitRatePerKey
	limitPer
	limitMaxWaiting
	limitAlarmAfter
	limitCount
)

// The same for edri.v1.KeyLimits.
const (
	keyAtOnce = iota
	keyRate
	keyWeight
	keyLimitCount
)

// permitQueue is the row of a queue: version | paused | the uvarints of numbers | text: sweep.
type permitQueue struct {
	name   []byte
	id     uint64
	limits [limitCount]uint64
	paused bool
	// pausedBy stands before the row, see wire.AppendActor.
	pausedBy string

	held, waiting, suspended uint64 // claims in these states
	granted                  uint64
	serial                   uint64 // the last number of an arrival or a turn
	pace                     pace
	orders                   [priorities]turnOrder
	// sweep is the key of the next row 'K' to look at after a change of the limits; empty: none.
	sweep []byte
}

// turnOrder orders the turns of one priority. A key that has had its turn goes to the back of the next round.
// A key that comes joins this round, so that it waits for no key that has had its share. Once one that came has
// had its turn, the others join the next round. So new keys cannot starve old ones.
type turnOrder struct {
	turns         uint64 // rows 'T'
	round, serial uint64 // of the last turn that was taken; no row is before it
	began         uint64 // the queue's serial when the round began
}

// pace is the state of a rate.
type pace struct {
	last  uint64 // when the last permit was due; 0: long ago
	timer uint64 // when a timer is due that looks at it again; 0: there is none
}

func (q *permitQueue) numbers() []*uint64 {
	list := append(make([]*uint64, 0, 40), &q.id, &q.held, &q.waiting, &q.suspended, &q.granted, &q.serial, &q.pace.last, &q.pace.timer)
	for i := range q.limits {
		list = append(list, &q.limits[i])
	}
	for i := range q.orders {
		w := &q.orders[i]
		list = append(list, &w.turns, &w.round, &w.serial, &w.began)
	}
	return list
}

func (q *permitQueue) append(dst []byte) []byte {
	dst = wire.AppendActor(dst, []byte(q.pausedBy))
	return wire.AppendText(appendNumbers(append(dst, rowVersion, flag(q.paused)), q.numbers()), q.sweep)
}

func parseQueue(name, row []byte) (*permitQueue, error) {
	pausedBy, row := wire.CutActor(row)
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	q := &permitQueue{name: clone(name), paused: b.Byte() != 0, pausedBy: string(pausedBy)}
	readNumbers(&b, q.numbers())
	q.sweep = clone(b.Text())
	return q, b.Done(errRow, "queue")
}

func (q *permitQueue) per() int64 { return cmp.Or(int64(q.limits[limitPer]), defaultPer) }

func (q *permitQueue) maxWaiting() uint64 {
	return cmp.Or(q.limits[limitMaxWaiting], defaultMaxWaiting)
}

// queueKey is the row of a key in a queue: version | the uvarints of numbers.
type queueKey struct {
	name   []byte
	limits [keyLimitCount]uint64
	held   uint64
	pace   pace
	rank   uint64 // of its row 'B'; 0: it has none
	lines  [priorities]line
}

// line is the work of one key and priority.
type line struct {
	waiting       uint64 // rows 'A'
	head          uint64 // none of them has an earlier arrival
	round, serial uint64 // of its turn. Serial 0: it has none, and its next is not before round
	used          uint64 // permits that it got in this turn
}

func (k *queueKey) numbers() []*uint64 {
	list := append(make([]*uint64, 0, 32), &k.held, &k.pace.last, &k.pace.timer, &k.rank)
	for i := range k.limits {
		list = append(list, &k.limits[i])
	}
	for i := range k.lines {
		l := &k.lines[i]
		list = append(list, &l.waiting, &l.head, &l.round, &l.serial, &l.used)
	}
	return list
}

func (k *queueKey) append(dst []byte) []byte {
	return appendNumbers(append(dst, rowVersion), k.numbers())
}

// parseKey reads a row, which is nil for a key that is idle.
func parseKey(name, row []byte) (*queueKey, error) {
	k := &queueKey{name: clone(name)}
	if row == nil {
		return k, nil
	}
	b := wire.ReadRow(row)
	b.Version(rowVersion)
	readNumbers(&b, k.numbers())
	return k, b.Done(errRow, "key of a queue")
}

func (k *queueKey) waiting() (n uint64) {
	for i := range k.lines {
		n += k.lines[i].waiting
	}
	return n
}

// busyFrom is the waiting work from which on a key has a row 'B'.
const busyFrom = 8

func (k *queueKey) rankNow() uint64 {
	if n := k.waiting(); n >= busyFrom {
		return uint64(bits.Len64(n))
	}
	return 0
}

// claimState says how far a claim has come.
type claimState byte

const (
	claimWaits claimState = iota
	claimHolds
	claimSuspended // its run is paused, and must not take permits that it cannot use
)

// claim is the wish of a run or a step for a permit: version | state | the uvarints of numbers | texts: queue, key.
// If it is limited, pauses and the text timer follow.
type claim struct {
	number, seq uint64 // of the row's key
	state       claimState
	queue, key  []byte
	priority    uint64 // from 1
	arrival     uint64
	since       uint64
	entry       uint64 // of a step's grant, in its run's inbox
	limited     bool   // the step has a total timeout
	pauses      bool   // which pauses the run
	timer       []byte // of that timeout, until it has fired
}

func claimKey(number, seq uint64) []byte {
	if seq == 0 {
		return pairKey(kindRunClaim, number, 0)
	}
	return pairKey(kindStepClaim, number, seq)
}

func (c *claim) numbers() []*uint64 { return []*uint64{&c.priority, &c.arrival, &c.since, &c.entry} }

func (c *claim) append(dst []byte) []byte {
	dst = appendNumbers(append(dst, rowVersion, byte(c.state)), c.numbers())
	dst = wire.AppendText(wire.AppendText(dst, c.queue), c.key)
	if c.limited {
		dst = wire.AppendText(append(dst, flag(c.pauses)), c.timer)
	}
	return dst
}

func parseClaim(number, seq uint64, row []byte) (*claim, error) {
	b := wire.ReadRow(clone(row))
	b.Version(rowVersion)
	c := &claim{number: number, seq: seq, state: claimState(b.Byte())}
	readNumbers(&b, c.numbers())
	c.queue, c.key = b.Text(), b.Text()
	if b.More() {
		c.limited, c.pauses, c.timer = true, b.Byte() != 0, b.Text()
	}
	if c.priority < 1 || c.priority > priorities {
		b.Fail()
	}
	return c, b.Done(errRow, "claim of a permit")
}

func appendNumbers(dst []byte, numbers []*uint64) []byte {
	dst = slices.Grow(dst, 3*len(numbers))
	for _, n := range numbers {
		dst = binary.AppendUvarint(dst, *n)
	}
	return dst
}

func readNumbers(b *wire.Row, numbers []*uint64) {
	for _, n := range numbers {
		*n = b.Uvarint()
	}
}

func (q *permitQueue) keyRow(key []byte) []byte { return append(numberKey(kindQueueKey, q.id), key...) }

// lineRow is the row of an arrival. A key has no byte 0. i is the priority less one, as in turnRow.
func (q *permitQueue) lineRow(key []byte, i int, arrival uint64) []byte {
	return binary.BigEndian.AppendUint64(append(append(numberKey(kindLine, q.id), key...), 0, byte(i)), arrival)
}

func (q *permitQueue) turnRow(i int, round, serial uint64) []byte {
	return append(append(numberKey(kindTurn, q.id), byte(i)), pair(round, serial)...)
}

func (q *permitQueue) busyRow(rank uint64, key []byte) []byte {
	return append(append(numberKey(kindBusy, q.id), byte(rank)), key...)
}
