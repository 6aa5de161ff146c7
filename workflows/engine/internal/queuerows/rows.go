package queuerows

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A queue gives runs and steps permits to start. A claim is a request for a permit, and a queue key groups work, for
// example by customer. Except for the claims and the queue's own row, all row keys contain the queue's id. So a queue
// that is deleted and created again inherits nothing. The stored layout is (BE8: 8 bytes, big-endian):
//
//	key                                          row
//	'Q' name                                     Queue
//	'K' BE8 id, key                              Key, while it has work, settings or a rate to keep
//	'A' BE8 id, key 0 priority, BE8 arrival      work that waits, in its key's order: BE8 number, BE8 seq
//	'O' BE8 id, BE8 arrival                      the same work, in the queue's order: BE8 since
//	'T' BE8 id, priority, BE8 round, BE8 serial  turn of a key that has waiting work and room: the key
//	'B' BE8 id, rank, key                        key with much waiting work; rank: the bits of its count
//	'R' BE8 number, BE8 0                        claim of a chain of runs, by the number of its first
//	'P' BE8 number, BE8 seq                      claim of a step

const (
	Priorities      = 5
	DefaultPriority = 3

	defaultPer        = int64(time.Second)
	defaultMaxWaiting = 1_000_000
	DefaultAlarmAfter = int64(time.Hour)
)

// Limits are the limits of a queue. 0 means no limit, or the default.
type Limits [LimitCount]uint64

// Per returns the period of the rate limits, in nanoseconds.
func (l *Limits) Per() int64 { return cmp.Or(int64(l[LimitPer]), defaultPer) }

// Indexes into Limits. Each index is the field's number in edri.v1.QueueLimits, minus one.
const (
	LimitAtOnce = iota
	LimitAtOncePerKey
	LimitRate
	LimitRatePerKey
	LimitPer
	LimitMaxWaiting
	LimitAlarmAfter
	LimitCount
)

// Indexes into Key.Limits. Each index is the field's number in edri.v1.KeyLimits, minus one.
const (
	KeyAtOnce = iota
	KeyRate
	KeyWeight
	KeyLimitCount
)

// The flags in the row of a queue.
const (
	flagPaused = 1 << iota
	flagAwaitsLimits
	flagHasOverridden
)

// Queue is the row of a queue. The stored layout is: version | flags | the fields in numbers(), as uvarints | text:
// sweep.
type Queue struct {
	Name   []byte
	ID     uint64
	Limits Limits
	Paused bool
	// PausedBy names who paused the queue. It is stored as a prefix of the row; see wire.AppendActor.
	PausedBy string
	// AwaitsLimits is true if no code has used the queue yet, and nobody has set a concurrency limit or rate limit.
	AwaitsLimits bool
	// overridden is a LimitSet. It is stored only if hasOverridden is true; see Overridden.
	overridden    uint64
	hasOverridden bool

	Held, Waiting, Suspended uint64 // how many runs and steps are admitted, wait, or are paused
	Granted                  uint64
	Serial                   uint64 // a counter that orders the waiting work and the keys' turns
	Pace                     Pace
	Orders                   [Priorities]TurnOrder
	// After a change of the per-key limits, all keys of the queue are checked again in batches. Sweep is the row key at
	// which the next batch begins. It is empty if no check is pending.
	Sweep []byte
}

// TurnOrder lets a queue's keys, such as customers, take turns in rounds. Each priority has its own TurnOrder. A key
// that has had its turn goes to the back of the next round.
//
// A new key joins the current round, so it does not wait for keys that were already served. Once a new key has had its
// turn, further new keys join the next round. So new keys cannot starve old keys.
type TurnOrder struct {
	Turns         uint64 // the number of pending turns (rows 'T')
	Round, Serial uint64 // the last turn that was taken; no pending turn sorts before it
	Began         uint64 // the value of Queue.Serial when the round began
}

// Pace is the state that a rate limit needs to spread starts evenly.
type Pace struct {
	Last  uint64 // when the last start was due, or 0 if that no longer matters
	Timer uint64 // when the next timer checks the rate, or 0 if no timer is set
}

func (q *Queue) numbers() []*uint64 {
	list := append(make([]*uint64, 0, 40), &q.ID, &q.Held, &q.Waiting, &q.Suspended, &q.Granted, &q.Serial, &q.Pace.Last, &q.Pace.Timer)
	for i := range q.Limits {
		list = append(list, &q.Limits[i])
	}
	for i := range q.Orders {
		w := &q.Orders[i]
		list = append(list, &w.Turns, &w.Round, &w.Serial, &w.Began)
	}
	if q.hasOverridden {
		list = append(list, &q.overridden)
	}
	return list
}

// Append appends the encoded row to dst.
func (q *Queue) Append(dst []byte) []byte {
	flags := rows.BoolByte(q.Paused)*flagPaused | rows.BoolByte(q.AwaitsLimits)*flagAwaitsLimits | rows.BoolByte(q.hasOverridden)*flagHasOverridden
	dst = wire.AppendActor(dst, []byte(q.PausedBy))
	return wire.AppendText(appendNumbers(append(dst, rows.Version, flags), q.numbers()), q.Sweep)
}

// ParseQueue decodes the row of a queue.
func ParseQueue(name, row []byte) (*Queue, error) {
	pausedBy, row := wire.CutActor(row)
	b := wire.ReadRow(row)
	b.Version(rows.Version)
	flags := b.Byte()
	q := &Queue{Name: rows.Clone(name), Paused: flags&flagPaused != 0, AwaitsLimits: flags&flagAwaitsLimits != 0, PausedBy: string(pausedBy)}
	q.hasOverridden = flags&flagHasOverridden != 0
	readNumbers(&b, q.numbers())
	q.Sweep = rows.Clone(b.Text())
	return q, b.Done(rows.ErrCorrupt, "queue")
}

// Per returns the period of the queue's rate limits, in nanoseconds.
func (q *Queue) Per() int64 { return q.Limits.Per() }

// MaxWaiting returns how many runs and steps may wait before the queue refuses new work.
func (q *Queue) MaxWaiting() uint64 {
	return cmp.Or(q.Limits[LimitMaxWaiting], defaultMaxWaiting)
}

// Key is the row of a key in a queue. A key groups the work in a queue, for example by customer. The stored layout is:
// version | the fields in numbers(), as uvarints.
type Key struct {
	Name   []byte
	Limits [KeyLimitCount]uint64
	Held   uint64
	Pace   Pace
	Rank   uint64 // the key's place in the index of keys with much waiting work (see RankNow), or 0
	Lines  [Priorities]Line
}

// Line describes the runs and steps that wait in a queue with the same key and priority.
type Line struct {
	Waiting uint64 // how many runs and steps wait (rows 'A')
	Head    uint64 // no waiting run or step has a lower arrival number
	// Round and Serial identify the key's next turn in the queue's round-robin order. If Serial is 0, the key has no
	// turn yet, and Round is the earliest round for the next turn.
	Round, Serial uint64
	Used          uint64 // how many runs and steps the key has started in this turn
}

func (k *Key) numbers() []*uint64 {
	list := append(make([]*uint64, 0, 32), &k.Held, &k.Pace.Last, &k.Pace.Timer, &k.Rank)
	for i := range k.Limits {
		list = append(list, &k.Limits[i])
	}
	for i := range k.Lines {
		l := &k.Lines[i]
		list = append(list, &l.Waiting, &l.Head, &l.Round, &l.Serial, &l.Used)
	}
	return list
}

// Append appends the encoded row to dst.
func (k *Key) Append(dst []byte) []byte {
	return appendNumbers(append(dst, rows.Version), k.numbers())
}

// ParseKey decodes the row of a queue key. An idle key has no row, so the row may be nil.
func ParseKey(name, row []byte) (*Key, error) {
	k := &Key{Name: rows.Clone(name)}
	if row == nil {
		return k, nil
	}
	b := wire.ReadRow(row)
	b.Version(rows.Version)
	readNumbers(&b, k.numbers())
	return k, b.Done(rows.ErrCorrupt, "key of a queue")
}

// Waiting returns how many runs and steps wait with this key, at all priorities.
func (k *Key) Waiting() (n uint64) {
	for i := range k.Lines {
		n += k.Lines[i].Waiting
	}
	return n
}

// busyFrom is the number of waiting runs and steps at which a key enters the index of busy keys (rows 'B').
const busyFrom = 8

// RankNow returns the number by which the index of busy keys sorts this key: the bit length of its count of waiting
// runs and steps. It returns 0 if that count is below busyFrom.
func (k *Key) RankNow() uint64 {
	if n := k.Waiting(); n >= busyFrom {
		return uint64(bits.Len64(n))
	}
	return 0
}

// ClaimState says whether a run or step in a queue is waiting, may execute, or is suspended.
type ClaimState byte

const (
	ClaimWaits ClaimState = iota
	ClaimHolds
	ClaimSuspended // the run is paused, so the queue lets other work start instead
)

// Claim is the request of a run or a step for a queue's permit to start. The stored layout is: version | state | the
// fields in numbers(), as uvarints | texts: queue, key. If Limited is true, Pauses and Timer follow.
type Claim struct {
	Number, Seq uint64 // the run and the step, from the row's key; Seq is 0 for a run's claim
	State       ClaimState
	Queue, Key  []byte
	Priority    uint64 // 1 is the most urgent
	Arrival     uint64
	Since       uint64
	Entry       uint64 // the number of the run's input that tells the step to start
	Limited     bool   // the step has a total timeout
	Pauses      bool   // the total timeout pauses the run
	Timer       []byte // the timer of the total timeout; empty after it has fired
}

// ClaimKey returns the key of the row that holds a step's place in a queue. If seq is 0, the row holds the place of the
// run itself, which its successors inherit.
func ClaimKey(number, seq uint64) []byte {
	if seq == 0 {
		return rows.PairKey(rows.KindRunClaim, number, 0)
	}
	return rows.PairKey(rows.KindStepClaim, number, seq)
}

func (c *Claim) numbers() []*uint64 { return []*uint64{&c.Priority, &c.Arrival, &c.Since, &c.Entry} }

// Append appends the encoded row to dst.
func (c *Claim) Append(dst []byte) []byte {
	dst = appendNumbers(append(dst, rows.Version, byte(c.State)), c.numbers())
	dst = wire.AppendText(wire.AppendText(dst, c.Queue), c.Key)
	if c.Limited {
		dst = wire.AppendText(append(dst, rows.BoolByte(c.Pauses)), c.Timer)
	}
	return dst
}

// ParseClaim decodes the row of a claim. A claim is the request of a run or step for a queue's permit to start.
func ParseClaim(number, seq uint64, row []byte) (*Claim, error) {
	b := wire.ReadRow(rows.Clone(row))
	b.Version(rows.Version)
	c := &Claim{Number: number, Seq: seq, State: ClaimState(b.Byte())}
	readNumbers(&b, c.numbers())
	c.Queue, c.Key = b.Text(), b.Text()
	if b.More() {
		c.Limited, c.Pauses, c.Timer = true, b.Byte() != 0, b.Text()
	}
	if c.Priority < 1 || c.Priority > Priorities {
		b.Fail()
	}
	return c, b.Done(rows.ErrCorrupt, "claim of a permit")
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

// KeyRow returns the row key under which a Key is stored.
func (q *Queue) KeyRow(key []byte) []byte {
	return append(rows.NumberKey(rows.KindQueueKey, q.ID), key...)
}

// LineRow returns the row key of a waiting run or step. i is the priority minus one. A zero byte ends the queue key,
// which never contains that byte.
func (q *Queue) LineRow(key []byte, i int, arrival uint64) []byte {
	return binary.BigEndian.AppendUint64(append(append(rows.NumberKey(rows.KindLine, q.ID), key...), 0, byte(i)), arrival)
}

// TurnRow returns the row key of a queue key's turn in the round-robin order. i is the priority minus one.
func (q *Queue) TurnRow(i int, round, serial uint64) []byte {
	return append(append(rows.NumberKey(rows.KindTurn, q.ID), byte(i)), rows.Pair(round, serial)...)
}

// BusyRow returns the row key of an entry in the index of queue keys with much waiting work.
func (q *Queue) BusyRow(rank uint64, key []byte) []byte {
	return append(append(rows.NumberKey(rows.KindBusy, q.ID), byte(rank)), key...)
}
