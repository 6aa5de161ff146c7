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
	Priorities      = 5
	DefaultPriority = 3

	defaultPer        = int64(time.Second)
	defaultMaxWaiting = 1_000_000
	DefaultAlarmAfter = int64(time.Hour)
)

// The places of the settings in limits. Each is its field's number in edri.v1.QueueLimits, less one.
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

// The same for edri.v1.KeyLimits.
const (
	KeyAtOnce = iota
	KeyRate
	KeyWeight
	KeyLimitCount
)

// Queue is the row of a queue: version | paused | the uvarints of numbers | text: sweep.
type Queue struct {
	Name   []byte
	ID     uint64
	Limits [LimitCount]uint64
	Paused bool
	// PausedBy stands before the row, see wire.AppendActor.
	PausedBy string

	Held, Waiting, Suspended uint64 // claims in these states
	Granted                  uint64
	Serial                   uint64 // the last number of an arrival or a turn
	Pace                     Pace
	Orders                   [Priorities]TurnOrder
	// Sweep is the key of the next row 'K' to look at after a change of the limits; empty: none.
	Sweep []byte
}

// TurnOrder orders the turns of one priority. A key that has had its turn goes to the back of the next round.
// A key that comes joins this round, so that it waits for no key that has had its share. Once one that came has
// had its turn, the others join the next round. So new keys cannot starve old ones.
type TurnOrder struct {
	Turns         uint64 // rows 'T'
	Round, Serial uint64 // of the last turn that was taken; no row is before it
	Began         uint64 // the queue's serial when the round began
}

// Pace is the state of a rate.
type Pace struct {
	Last  uint64 // when the last permit was due; 0: long ago
	Timer uint64 // when a timer is due that looks at it again; 0: there is none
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
	return list
}

func (q *Queue) Append(dst []byte) []byte {
	dst = wire.AppendActor(dst, []byte(q.PausedBy))
	return wire.AppendText(appendNumbers(append(dst, rows.Version, rows.BoolByte(q.Paused)), q.numbers()), q.Sweep)
}

func ParseQueue(name, row []byte) (*Queue, error) {
	pausedBy, row := wire.CutActor(row)
	b := wire.ReadRow(row)
	b.Version(rows.Version)
	q := &Queue{Name: rows.Clone(name), Paused: b.Byte() != 0, PausedBy: string(pausedBy)}
	readNumbers(&b, q.numbers())
	q.Sweep = rows.Clone(b.Text())
	return q, b.Done(rows.ErrCorrupt, "queue")
}

func (q *Queue) Per() int64 { return cmp.Or(int64(q.Limits[LimitPer]), defaultPer) }

func (q *Queue) MaxWaiting() uint64 {
	return cmp.Or(q.Limits[LimitMaxWaiting], defaultMaxWaiting)
}

// Key is the row of a key in a queue: version | the uvarints of numbers.
type Key struct {
	Name   []byte
	Limits [KeyLimitCount]uint64
	Held   uint64
	Pace   Pace
	Rank   uint64 // of its row 'B'; 0: it has none
	Lines  [Priorities]Line
}

// Line is the work of one key and priority.
type Line struct {
	Waiting       uint64 // rows 'A'
	Head          uint64 // none of them has an earlier arrival
	Round, Serial uint64 // of its turn. Serial 0: it has none, and its next is not before round
	Used          uint64 // permits that it got in this turn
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

func (k *Key) Append(dst []byte) []byte {
	return appendNumbers(append(dst, rows.Version), k.numbers())
}

// ParseKey reads a row, which is nil for a key that is idle.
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

func (k *Key) Waiting() (n uint64) {
	for i := range k.Lines {
		n += k.Lines[i].Waiting
	}
	return n
}

// busyFrom is the waiting work from which on a key has a row 'B'.
const busyFrom = 8

func (k *Key) RankNow() uint64 {
	if n := k.Waiting(); n >= busyFrom {
		return uint64(bits.Len64(n))
	}
	return 0
}

// ClaimState says how far a claim has come.
type ClaimState byte

const (
	ClaimWaits ClaimState = iota
	ClaimHolds
	ClaimSuspended // its run is paused, and must not take permits that it cannot use
)

// Claim is the wish of a run or a step for a permit: version | state | the uvarints of numbers | texts: queue, key.
// If it is limited, pauses and the text timer follow.
type Claim struct {
	Number, Seq uint64 // of the row's key
	State       ClaimState
	Queue, Key  []byte
	Priority    uint64 // from 1
	Arrival     uint64
	Since       uint64
	Entry       uint64 // of a step's grant, in its run's inbox
	Limited     bool   // the step has a total timeout
	Pauses      bool   // which pauses the run
	Timer       []byte // of that timeout, until it has fired
}

func ClaimKey(number, seq uint64) []byte {
	if seq == 0 {
		return rows.PairKey(rows.KindRunClaim, number, 0)
	}
	return rows.PairKey(rows.KindStepClaim, number, seq)
}

func (c *Claim) numbers() []*uint64 { return []*uint64{&c.Priority, &c.Arrival, &c.Since, &c.Entry} }

func (c *Claim) Append(dst []byte) []byte {
	dst = appendNumbers(append(dst, rows.Version, byte(c.State)), c.numbers())
	dst = wire.AppendText(wire.AppendText(dst, c.Queue), c.Key)
	if c.Limited {
		dst = wire.AppendText(append(dst, rows.BoolByte(c.Pauses)), c.Timer)
	}
	return dst
}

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

func (q *Queue) KeyRow(key []byte) []byte {
	return append(rows.NumberKey(rows.KindQueueKey, q.ID), key...)
}

// LineRow is the row of an arrival. A key has no byte 0. i is the priority less one, as in TurnRow.
func (q *Queue) LineRow(key []byte, i int, arrival uint64) []byte {
	return binary.BigEndian.AppendUint64(append(append(rows.NumberKey(rows.KindLine, q.ID), key...), 0, byte(i)), arrival)
}

func (q *Queue) TurnRow(i int, round, serial uint64) []byte {
	return append(append(rows.NumberKey(rows.KindTurn, q.ID), byte(i)), rows.Pair(round, serial)...)
}

func (q *Queue) BusyRow(rank uint64, key []byte) []byte {
	return append(append(rows.NumberKey(rows.KindBusy, q.ID), byte(rank)), key...)
}
