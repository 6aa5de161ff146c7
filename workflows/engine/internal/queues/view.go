package queues

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// maxKeysShown is how many keys Describe returns. It chooses among the keys with the most waiting work and the
	// first maxKeysRead keys of the queue.
	maxKeysShown = 20
	maxKeysRead  = 1000
)

func viewQueue(v *core.View, name []byte) (*queuerows.Queue, error) {
	row, err := v.Get(rows.Table, rows.NameKey(rows.KindQueue, name))
	if row == nil || err != nil {
		return nil, cmp.Or(err, noQueue(name))
	}
	return queuerows.ParseQueue(name, row)
}

func viewKey(v *core.View, q *queuerows.Queue, name []byte) (*queuerows.Key, error) {
	row, err := v.Get(rows.Table, q.KeyRow(name))
	if err != nil {
		return nil, err
	}
	return queuerows.ParseKey(name, row)
}

// List returns all queues in the order of their names, without their keys.
func List(v *core.View) (list []run.QueueStatus, _ error) {
	it := v.Scan(rows.Table, []byte{rows.KindQueue}, []byte{rows.KindQueue + 1}, false)
	defer it.Close()
	for it.Next() {
		q, err := queuerows.ParseQueue(it.Key()[1:], it.Value())
		if err != nil {
			return nil, err
		}
		state, err := queueStatus(q, v)
		if err != nil {
			return nil, err
		}
		list = append(list, state)
	}
	return list, it.Err()
}

func queueStatus(q *queuerows.Queue, v *core.View) (run.QueueStatus, error) {
	s := run.QueueStatus{
		Name: string(q.Name), Paused: q.Paused, PausedBy: q.PausedBy, Held: q.Held, Waiting: q.Waiting, Suspended: q.Suspended, Granted: q.Granted,
		Limits: run.Limits{
			AtOnce: int(q.Limits[queuerows.LimitAtOnce]), AtOncePerKey: int(q.Limits[queuerows.LimitAtOncePerKey]),
			Rate: int(q.Limits[queuerows.LimitRate]), RatePerKey: int(q.Limits[queuerows.LimitRatePerKey]), Per: time.Duration(q.Per()),
			MaxWaiting: int(q.MaxWaiting()), AlarmAfter: time.Duration(cmp.Or(int64(q.Limits[queuerows.LimitAlarmAfter]), queuerows.DefaultAlarmAfter)),
		},
	}
	s.Overridden = q.Overridden().Names()
	if q.Waiting == 0 {
		return s, nil
	}
	lo, hi := rows.PairsOf(rows.KindOldest, q.ID)
	it := v.Scan(rows.Table, lo, hi, false)
	defer it.Close()
	if it.Next() && len(it.Value()) == 8 {
		s.Oldest = time.Unix(0, int64(rows.LastNumber(it.Value()))).UTC()
	}
	return s, it.Err()
}

// Describe returns a queue with one key, or with its busiest keys if key is empty.
func Describe(v *core.View, name, key string) (run.QueueStatus, error) {
	q, err := viewQueue(v, []byte(name))
	if err != nil {
		return run.QueueStatus{}, err
	}
	s, err := queueStatus(q, v)
	names := []string{key}
	if key == "" && err == nil {
		names, err = someKeys(q, v)
	}
	for _, name := range names {
		k, err := viewKey(v, q, []byte(name))
		if err != nil {
			return s, err
		}
		s.Keys = append(s.Keys, run.KeyStatus{
			Key: name, Held: k.Held, Waiting: k.Waiting(),
			Limits: run.KeyLimits{AtOnce: int(k.Limits[queuerows.KeyAtOnce]), Rate: int(k.Limits[queuerows.KeyRate]), Weight: int(k.Limits[queuerows.KeyWeight])},
		})
	}
	slices.SortStableFunc(s.Keys, func(a, b run.KeyStatus) int {
		return cmp.Or(cmp.Compare(b.Waiting, a.Waiting), cmp.Compare(b.Held, a.Held))
	})
	s.Keys = s.Keys[:min(len(s.Keys), maxKeysShown)]
	return s, err
}

// someKeys returns the sorted names of the busiest keys and of the first keys of a queue.
func someKeys(q *queuerows.Queue, v *core.View) (names []string, _ error) {
	for _, kind := range [...]byte{rows.KindBusy, rows.KindQueueKey} {
		lo, hi := rows.PairsOf(kind, q.ID)
		it := v.Scan(rows.Table, lo, hi, kind == rows.KindBusy)
		for n := 0; n < maxKeysRead && it.Next(); {
			if name := it.Key()[len(lo)+int(rows.BoolByte(kind == rows.KindBusy)):]; !isHashedKey(name) {
				names = append(names, string(name))
				n++
			}
		}
		err := it.Err()
		it.Close()
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// PermitsOfRun returns the permits that a run and its steps have or wait for. A permit is a queue's permission to
// start.
func PermitsOfRun(v *core.View, number uint64, now int64) (list []run.Permit, _ error) {
	r, err := rows.ViewRun(v, number)
	if err != nil {
		return nil, err
	}
	claims, err := ViewClaims(v, r)
	for _, c := range claims {
		why, err := whyWaiting(c, v, now)
		if err != nil {
			return nil, err
		}
		list = append(list, run.Permit{
			Queue: string(c.Queue), Key: string(c.Key), Priority: int(c.Priority), Seq: c.Seq,
			Since: time.Unix(0, int64(c.Since)).UTC(), Held: c.State == queuerows.ClaimHolds, Why: why,
		})
	}
	return list, err
}

// ViewClaims returns the claims of a run and of its steps. A claim is the request of a run or step for a queue's permit
// to start.
func ViewClaims(v *core.View, r *rows.Run) (list []*queuerows.Claim, _ error) {
	if r.Status != rows.StatusRunning || !r.Marked(rows.MarkQueued|rows.MarkNewKinds) {
		return nil, nil
	}
	for _, from := range [...][]byte{rows.NumberKey(rows.KindRunClaim, r.First), rows.NumberKey(rows.KindStepClaim, r.Number)} {
		it := v.Scan(rows.Table, from, rows.PrefixEnd(from), false)
		defer it.Close()
		for it.Next() {
			c, err := queuerows.ParseClaim(r.Number, rows.LastNumber(it.Key()), slices.Clone(it.Value()))
			if err != nil {
				return nil, err
			}
			list = append(list, c)
		}
		if err := it.Err(); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// whyWaiting explains why a run or step is waiting in its queue. It returns "" if the queue has let the work start.
func whyWaiting(c *queuerows.Claim, v *core.View, now int64) (string, error) {
	if c.State == queuerows.ClaimHolds {
		return "", nil
	}
	q, err := viewQueue(v, c.Queue)
	if err != nil {
		return "", err
	}
	k, err := viewKey(v, q, c.Key)
	if err != nil {
		return "", err
	}
	per := time.Duration(q.Per())
	switch {
	case c.State == queuerows.ClaimSuspended:
		return "the run is paused", nil
	case q.Paused:
		return "the queue is paused", nil
	case queuerows.IsFull(k.Held, q.AtOnceOf(k)):
		return fmt.Sprintf("its key holds %d of %d permits", k.Held, q.AtOnceOf(k)), nil
	case q.RateOf(k).Next(k.Pace) > now:
		return fmt.Sprintf("its key gets %d in %v", q.RateOf(k).Permits, per), nil
	case queuerows.IsFull(q.Held, q.Limits[queuerows.LimitAtOnce]):
		return fmt.Sprintf("%d of %d permits are held", q.Held, q.Limits[queuerows.LimitAtOnce]), nil
	case q.Rate().Permits != 0:
		return fmt.Sprintf("the queue grants %d in %v", q.Rate().Permits, per), nil
	}
	return "its turn is about to come", nil
}
