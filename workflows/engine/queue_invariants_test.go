package engine

import (
	"cmp"
	"strings"

	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// queues checks that the counts and the other rows of each queue follow from the claims and the keys.
func (c *census) queues() {
	c.Helper()
	claims := map[string][]*queuerows.Claim{}
	for key, row := range c.rows {
		if key[0] != rows.KindRunClaim && key[0] != rows.KindStepClaim {
			continue
		}
		one, err := queuerows.ParseClaim(rows.LastNumber([]byte(key[:9])), rows.LastNumber([]byte(key)), row)
		if err != nil {
			c.Fatalf("%v", err)
		}
		claims[string(one.Queue)] = append(claims[string(one.Queue)], one)
	}
	for _, r := range c.runs {
		if key := queuerows.ClaimKey(r.First, 0); r.Status == rows.StatusRunning && (r.Queued() || c.rows[string(key)] != nil) {
			c.need(key)
		}
	}
	for key, row := range c.rows {
		if key[0] == rows.KindQueue {
			q, err := queuerows.ParseQueue([]byte(key[1:]), row)
			if err != nil {
				c.Fatalf("%v", err)
			}
			c.need([]byte(key))
			c.queue(q, claims[key[1:]])
		}
	}
}

func (c *census) queue(q *queuerows.Queue, claims []*queuerows.Claim) {
	c.Helper()
	var states [3]uint64
	counted := map[string]*queuerows.Key{}
	for _, one := range claims {
		if states[one.State]++; one.State == queuerows.ClaimSuspended {
			continue
		}
		k := counted[string(one.Key)]
		if k == nil {
			k = new(queuerows.Key)
			counted[string(one.Key)] = k
			c.need(q.KeyRow(one.Key))
		}
		if one.State == queuerows.ClaimHolds {
			k.Held++
		} else {
			k.Lines[one.Priority-1].Waiting++
			c.need(q.LineRow(one.Key, int(one.Priority-1), one.Arrival), rows.PairKey(rows.KindOldest, q.ID, one.Arrival))
		}
	}
	equal(c, "waiting, held and suspended", [3]uint64{q.Waiting, q.Held, q.Suspended}, states)
	var turns [queuerows.Priorities]uint64
	for key, row := range c.rows {
		name, ok := strings.CutPrefix(key, string(q.KeyRow(nil)))
		if !ok {
			continue
		}
		k, err := queuerows.ParseKey([]byte(name), row)
		if err != nil {
			c.Fatalf("%v", err)
		}
		want := cmp.Or(counted[name], new(queuerows.Key))
		equal(c, "held by "+name, k.Held, want.Held)
		if k.Limits != want.Limits || k.Pace.Timer != 0 {
			c.need([]byte(key))
		}
		if k.RankNow() != 0 {
			c.need(q.BusyRow(k.RankNow(), k.Name))
		}
		for i, l := range k.Lines {
			if equal(c, "waiting of "+name, l.Waiting, want.Lines[i].Waiting); l.Serial != 0 {
				turns[i]++
				c.need(q.TurnRow(i, l.Round, l.Serial))
			}
		}
	}
	for i, w := range q.Orders {
		equal(c, "turns", w.Turns, turns[i])
	}
}
