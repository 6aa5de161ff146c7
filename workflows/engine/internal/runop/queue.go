package runop

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
)

const (
	maxWeight = 1000
	minPer    = uint64(time.Millisecond)
	maxPer    = uint64(366 * 24 * time.Hour)
)

// Settings is an edri.v1.QueueLimits or KeyLimits. The index of a value is its field number minus one.
type Settings struct {
	Values queuerows.Limits
	given  queuerows.LimitSet
}

// decode decodes the current protobuf field of f, which is a nested message with the given number of fields.
func (s *Settings) decode(f *wire.Fields, count uint32) {
	var b []byte
	f.SetBytes(&b)
	g := wire.Walk(b)
	for g.Next() {
		if i := g.Number - 1; i < count {
			g.SetUint64(&s.Values[i])
			s.given.Add(int(i))
		} else {
			g.Unknown()
		}
	}
	f.Fail(g.Err())
}

// ApplyTo overwrites the limits that the message sets, and leaves the other limits unchanged.
func (s *Settings) ApplyTo(limits []uint64) {
	for i := range limits {
		if s.given.Has(i) {
			limits[i] = s.Values[i]
		}
	}
}

// SetsThroughput reports whether the message sets or removes a queue's concurrency limit or rate limit.
func (s *Settings) SetsThroughput() bool { return s.given&(1<<queuerows.LimitPer-1) != 0 }

// Given returns the limits that the message sets or removes.
func (s *Settings) Given() queuerows.LimitSet { return s.given }

func (s *Settings) check() error {
	switch per := s.Values[queuerows.LimitPer]; {
	case per != 0 && (per < minPer || per > maxPer):
		return check.Invalid("per: %d ns is not within 1 ms and 366 days", int64(per))
	case max(slices.Max(s.Values[:queuerows.LimitPer]), s.Values[queuerows.LimitMaxWaiting]) > math.MaxInt32:
		return check.Invalid("limits: a count is above %d", math.MaxInt32)
	}
	return check.Duration("alarm_after", int64(s.Values[queuerows.LimitAlarmAfter]))
}

// Queue is a decoded edri.v1.SetQueue or edri.v1.DeclaredQueue. A DeclaredQueue has only Name and Limits.
type Queue struct {
	Name      []byte
	Limits    Settings
	Key       []byte
	KeyLimits Settings
}

// declare decodes the current protobuf field of f as an edri.v1.DeclaredQueue.
func (o *Queue) declare(f *wire.Fields) {
	var b []byte
	f.SetBytes(&b)
	declared, err := DecodeDeclaredQueue(b)
	*o = declared
	f.Fail(err)
}

// DecodeQueue decodes an edri.v1.SetQueue.
func DecodeQueue(b []byte) (Queue, error) { return decodeQueueFields(b, 4) }

// DecodeDeclaredQueue decodes an edri.v1.DeclaredQueue.
func DecodeDeclaredQueue(b []byte) (Queue, error) { return decodeQueueFields(b, 2) }

// DecodeResetQueue decodes an edri.v1.ResetQueue, which has only a name.
func DecodeResetQueue(b []byte) (Queue, error) { return decodeQueueFields(b, 1) }

func decodeQueueFields(b []byte, fields uint32) (Queue, error) {
	var o Queue
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number > fields:
			f.Unknown()
		case f.Number == 1:
			f.SetBytes(&o.Name)
		case f.Number == 2:
			o.Limits.decode(&f, queuerows.LimitCount)
		case f.Number == 3:
			f.SetBytes(&o.Key)
		default:
			o.KeyLimits.decode(&f, queuerows.KeyLimitCount)
		}
	}
	return o, f.Err()
}

// CheckQueue validates the fields of an edri.v1.SetQueue.
func CheckQueue(o Queue) error {
	switch {
	case (len(o.Key) == 0) != (o.KeyLimits == Settings{}):
		return check.Invalid("key and key_limits: give both or none")
	case o.KeyLimits.Values[queuerows.KeyWeight] > maxWeight:
		return check.Invalid("weight: %d is above %d", o.KeyLimits.Values[queuerows.KeyWeight], maxWeight)
	}
	return cmp.Or(event.CheckName("queue", o.Name), checkKey(o.Key), o.Limits.check(), o.KeyLimits.check())
}

func checkKey(key []byte) error { return event.CheckText("key", key, event.MaxNameBytes) }

func checkPriority(priority uint32) error {
	if priority > queuerows.Priorities {
		return check.Invalid("priority: %d is not within 1 and %d", priority, queuerows.Priorities)
	}
	return nil
}

// PauseQueue is a decoded edri.v1.PauseQueue or edri.v1.DeleteQueue. A DeleteQueue has only Name.
type PauseQueue struct {
	Name   []byte
	Paused bool
}

// DecodePauseQueue decodes an edri.v1.PauseQueue.
func DecodePauseQueue(b []byte) (PauseQueue, error) {
	var o PauseQueue
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Name)
		case 2:
			f.SetBool(&o.Paused)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckPauseQueue validates the fields of an edri.v1.PauseQueue.
func CheckPauseQueue(o PauseQueue) error { return event.CheckName("queue", o.Name) }

// CheckDeleteQueue validates the fields of an edri.v1.DeleteQueue.
func CheckDeleteQueue(o PauseQueue) error {
	if o.Paused {
		return check.Invalid("decode operation: unknown field 2")
	}
	return CheckPauseQueue(o)
}
