package engine

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows"
)

const (
	// maxKeysShown is how many keys of a queue are told. They are chosen among those with the most waiting work,
	// and the first maxKeysRead of the others.
	maxKeysShown = 20
	maxKeysRead  = 1000
)

func viewQueue(v *core.View, name []byte) (*permitQueue, error) {
	row, err := v.Get(machineName, nameKey(kindQueue, name))
	if row == nil || err != nil {
		return nil, cmp.Or(err, noQueue(name))
	}
	return parseQueue(name, row)
}

func viewKey(v *core.View, q *permitQueue, name []byte) (*queueKey, error) {
	row, err := v.Get(machineName, q.keyRow(name))
	if err != nil {
		return nil, err
	}
	return parseKey(name, row)
}

// listQueues returns all queues in the order of their names, without their keys.
func listQueues(v *core.View) (list []workflows.QueueStatus, _ error) {
	it := v.Scan(machineName, []byte{kindQueue}, []byte{kindQueue + 1}, false)
	defer it.Close()
	for it.Next() {
		q, err := parseQueue(it.Key()[1:], it.Value())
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

func queueStatus(q *permitQueue, v *core.View) (workflows.QueueStatus, error) {
	s := workflows.QueueStatus{
		Name: string(q.name), Paused: q.paused, PausedBy: q.pausedBy, Held: q.held, Waiting: q.waiting, Suspended: q.suspended, Granted: q.granted,
		Limits: workflows.Limits{
			AtOnce: int(q.limits[limitAtOnce]), AtOncePerKey: int(q.limits[limitAtOncePerKey]),
			Rate: int(q.limits[limitRate]), RatePerKey: int(q.limits[limitRatePerKey]), Per: time.Duration(q.per()),
			MaxWaiting: int(q.maxWaiting()), AlarmAfter: time.Duration(cmp.Or(int64(q.limits[limitAlarmAfter]), defaultAlarmAfter)),
		},
	}
	if q.waiting == 0 {
		return s, nil
	}
	lo, hi := pairsOf(kindOldest, q.id)
	it := v.Scan(machineName, lo, hi, false)
	defer it.Close()
	if it.Next() && len(it.Value()) == 8 {
		s.Oldest = time.Unix(0, int64(second(it.Value()))).UTC()
	}
	return s, it.Err()
}

// describeQueue returns a queue with one key, or with its busiest keys if key is empty.
func describeQueue(v *core.View, name, key string) (workflows.QueueStatus, error) {
	q, err := viewQueue(v, []byte(name))
	if err != nil {
		return workflows.QueueStatus{}, err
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
		s.Keys = append(s.Keys, workflows.KeyStatus{
			Key: name, Held: k.held, Waiting: k.waiting(),
			Limits: workflows.KeyLimits{AtOnce: int(k.limits[keyAtOnce]), Rate: int(k.limits[keyRate]), Weight: int(k.limits[keyWeight])},
		})
	}
	slices.SortStableFunc(s.Keys, func(a, b workflows.KeyStatus) int {
		return cmp.Or(cmp.Compare(b.Waiting, a.Waiting), cmp.Compare(b.Held, a.Held))
	})
	s.Keys = s.Keys[:min(len(s.Keys), maxKeysShown)]
	return s, err
}

// someKeys returns the names of the keys with the highest ranks, and of the first others, in their order.
func someKeys(q *permitQueue, v *core.View) (names []string, _ error) {
	for _, kind := range [...]byte{kindBusy, kindQueueKey} {
		lo, hi := pairsOf(kind, q.id)
		it := v.Scan(machineName, lo, hi, kind == kindBusy)
		for n := 0; n < maxKeysRead && it.Next(); {
			if name := it.Key()[len(lo)+int(flag(kind == kindBusy)):]; !isHashedKey(name) {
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

// permitsOfRun returns the permits that a run and its steps have or wait for.
func permitsOfRun(v *core.View, number uint64, now int64) (list []workflows.Permit, _ error) {
	r, err := viewRun(v, number)
	if err != nil {
		return nil, err
	}
	claims, err := viewClaims(v, r)
	for _, c := range claims {
		why, err := whyWaiting(c, v, now)
		if err != nil {
			return nil, err
		}
		list = append(list, workflows.Permit{
			Queue: string(c.queue), Key: string(c.key), Priority: int(c.priority), Seq: c.seq,
			Since: time.Unix(0, int64(c.since)).UTC(), Held: c.state == claimHolds, Why: why,
		})
	}
	return list, err
}

// viewClaims returns the claims of a run and of its steps.
func viewClaims(v *core.View, r *run) (list []*claim, _ error) {
	if r.status != statusRunning || !r.marked(markQueued|markNewKinds) {
		return nil, nil
	}
	for _, from := range [...][]byte{numberKey(kindRunClaim, r.first), numberKey(kindStepClaim, r.number)} {
		it := v.Scan(machineName, from, prefixEnd(from), false)
		defer it.Close()
		for it.Next() {
			c, err := parseClaim(r.number, second(it.Key()), slices.Clone(it.Value()))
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

// whyWaiting says why a claim has no permit; empty: it has one.
func whyWaiting(c *claim, v *core.View, now int64) (string, error) {
	if c.state == claimHolds {
		return "", nil
	}
	q, err := viewQueue(v, c.queue)
	if err != nil {
		return "", err
	}
	k, err := viewKey(v, q, c.key)
	if err != nil {
		return "", err
	}
	per := time.Duration(q.per())
	switch {
	case c.state == claimSuspended:
		return "the run is paused", nil
	case q.paused:
		return "the queue is paused", nil
	case isFull(k.held, q.atOnceOf(k)):
		return fmt.Sprintf("its key holds %d of %d permits", k.held, q.atOnceOf(k)), nil
	case q.rateOf(k).next(k.pace) > now:
		return fmt.Sprintf("its key gets %d in %v", q.rateOf(k).permits, per), nil
	case isFull(q.held, q.limits[limitAtOnce]):
		return fmt.Sprintf("%d of %d permits are held", q.held, q.limits[limitAtOnce]), nil
	case q.rate().permits != 0:
		return fmt.Sprintf("the queue grants %d in %v", q.rate().permits, per), nil
	}
	return "its turn is about to come", nil
}
