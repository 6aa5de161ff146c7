package engine

import (
	"cmp"
	"strings"
)

// queues checks that the counts and the other rows of each queue follow from the claims and the keys.
func (c *census) queues() {
	c.Helper()
	claims := map[string][]*claim{}
	for key, row := range c.rows {
		if key[0] != kindRunClaim && key[0] != kindStepClaim {
			continue
		}
		one, err := parseClaim(second([]byte(key[:9])), second([]byte(key)), row)
		if err != nil {
			c.Fatalf("%v", err)
		}
		claims[string(one.queue)] = append(claims[string(one.queue)], one)
	}
	for _, r := range c.runs {
		if key := claimKey(r.first, 0); r.status == statusRunning && (r.queued() || c.rows[string(key)] != nil) {
			c.need(key)
		}
	}
	for key, row := range c.rows {
		if key[0] == kindQueue {
			q, err := parseQueue([]byte(key[1:]), row)
			if err != nil {
				c.Fatalf("%v", err)
			}
			c.need([]byte(key))
			c.queue(q, claims[key[1:]])
		}
	}
}

func (c *census) queue(q *permitQueue, claims []*claim) {
	c.Helper()
	var states [3]uint64
	counted := map[string]*queueKey{}
	for _, one := range claims {
		if states[one.state]++; one.state == claimSuspended {
			continue
		}
		k := counted[string(one.key)]
		if k == nil {
			k = new(queueKey)
			counted[string(one.key)] = k
			c.need(q.keyRow(one.key))
		}
		if one.state == claimHolds {
			k.held++
		} else {
			k.lines[one.priority-1].waiting++
			c.need(q.lineRow(one.key, int(one.priority-1), one.arrival), pairKey(kindOldest, q.id, one.arrival))
		}
	}
	equal(c, "waiting, held and suspended", [3]uint64{q.waiting, q.held, q.suspended}, states)
	var turns [priorities]uint64
	for key, row := range c.rows {
		name, ok := strings.CutPrefix(key, string(q.keyRow(nil)))
		if !ok {
			continue
		}
		k, err := parseKey([]byte(name), row)
		if err != nil {
			c.Fatalf("%v", err)
		}
		want := cmp.Or(counted[name], new(queueKey))
		equal(c, "held by "+name, k.held, want.held)
		if k.limits != want.limits || k.pace.timer != 0 {
			c.need([]byte(key))
		}
		if k.rankNow() != 0 {
			c.need(q.busyRow(k.rankNow(), k.name))
		}
		for i, l := range k.lines {
			if equal(c, "waiting of "+name, l.waiting, want.lines[i].waiting); l.serial != 0 {
				turns[i]++
				c.need(q.turnRow(i, l.round, l.serial))
			}
		}
	}
	for i, w := range q.orders {
		equal(c, "turns", w.turns, turns[i])
	}
}
