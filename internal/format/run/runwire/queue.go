package runwire

import (
	"math"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/run"
)

func declaredQueue(q *run.Queue) *edriv1.DeclaredQueue {
	if q == nil {
		return nil
	}
	return &edriv1.DeclaredQueue{Name: q.Name(), Limits: LimitsMessage(q.Limits())}
}

// setting converts a limit to an optional protobuf field. 0 becomes an absent field, and workflows.NoLimit becomes 0.
func setting[M uint32 | int64](v, most int64) *M {
	if v == 0 {
		return nil
	}
	return new(M(min(max(v, 0), most)))
}

func count(v int) *uint32 { return setting[uint32](int64(v), math.MaxUint32) }

func span(d time.Duration) *int64 { return setting[int64](int64(d), math.MaxInt64) }

// LimitsMessage converts limits to their protobuf message.
func LimitsMessage(l run.Limits) *edriv1.QueueLimits {
	return &edriv1.QueueLimits{
		AtOnce: count(l.AtOnce), AtOncePerKey: count(l.AtOncePerKey), Rate: count(l.Rate), RatePerKey: count(l.RatePerKey),
		Per: span(l.Per), MaxWaiting: count(l.MaxWaiting), AlarmAfter: span(l.AlarmAfter),
	}
}

// LimitsOf is the inverse of LimitsMessage.
func LimitsOf(m *edriv1.QueueLimits) run.Limits {
	return run.Limits{
		AtOnce: int(m.GetAtOnce()), AtOncePerKey: int(m.GetAtOncePerKey()), Rate: int(m.GetRate()), RatePerKey: int(m.GetRatePerKey()),
		Per: time.Duration(m.GetPer()), MaxWaiting: int(m.GetMaxWaiting()), AlarmAfter: time.Duration(m.GetAlarmAfter()),
	}
}

// KeyLimitsMessage converts the settings of a key to their protobuf message.
func KeyLimitsMessage(l run.KeyLimits) *edriv1.KeyLimits {
	return &edriv1.KeyLimits{AtOnce: count(l.AtOnce), Rate: count(l.Rate), Weight: count(l.Weight)}
}

// QueueMessage converts a queue's status to its protobuf message.
func QueueMessage(q run.QueueStatus) *edriv1.Queue {
	m := &edriv1.Queue{
		Name: q.Name, Limits: LimitsMessage(q.Limits), Paused: q.Paused, PausedBy: q.PausedBy, Overridden: q.Overridden,
		Held: q.Held, Waiting: q.Waiting, Suspended: q.Suspended, Granted: q.Granted,
	}
	if !q.Oldest.IsZero() {
		m.Oldest = q.Oldest.UnixNano()
	}
	for _, k := range q.Keys {
		m.Keys = append(m.Keys, &edriv1.QueueKey{Key: k.Key, Limits: KeyLimitsMessage(k.Limits), Held: k.Held, Waiting: k.Waiting})
	}
	return m
}

// QueueOf is the inverse of QueueMessage.
func QueueOf(m *edriv1.Queue) run.QueueStatus {
	q := run.QueueStatus{
		Name: m.Name, Limits: LimitsOf(m.Limits), Paused: m.Paused, PausedBy: m.PausedBy, Overridden: m.Overridden,
		Held: m.Held, Waiting: m.Waiting, Suspended: m.Suspended, Granted: m.Granted, Oldest: timeOf(m.Oldest),
	}
	for _, k := range m.Keys {
		limits := run.KeyLimits{AtOnce: int(k.Limits.GetAtOnce()), Rate: int(k.Limits.GetRate()), Weight: int(k.Limits.GetWeight())}
		q.Keys = append(q.Keys, run.KeyStatus{Key: k.Key, Limits: limits, Held: k.Held, Waiting: k.Waiting})
	}
	return q
}

// PermitMessage converts a permit to its protobuf message.
func PermitMessage(p run.Permit) *edriv1.RunPermit {
	return &edriv1.RunPermit{Queue: p.Queue, Key: p.Key, Priority: uint32(p.Priority), Seq: p.Seq, Since: p.Since.UnixNano(), Held: p.Held, Why: p.Why}
}

// PermitOf is the inverse of PermitMessage.
func PermitOf(m *edriv1.RunPermit) run.Permit {
	return run.Permit{Queue: m.Queue, Key: m.Key, Priority: int(m.Priority), Seq: m.Seq, Since: timeOf(m.Since), Held: m.Held, Why: m.Why}
}
