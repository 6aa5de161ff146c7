package router

import (
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

const (
	// Older clients compute effect ids themselves, and need the format rows.FormCounted. countedFor is how long a
	// subscription keeps that format after the last such client has left.
	countedFor = 24 * time.Hour
	// confirmEvery is how often the leader records that older clients, which compute their own effect ids, are still
	// connected. The next leader then keeps the id format that they need.
	confirmEvery = time.Hour
	// The leader raises an alarm if an event may have been delivered with two different effect ids. changedFor is how
	// long that alarm lasts.
	changedFor   = 24 * time.Hour
	changedAlarm = "effect ids of " // The subscription's name follows this prefix.
)

// queueIDs is what the leader knows about the effect ids of a subscription. All times are in cluster time.
type queueIDs struct {
	// forms holds the committed effect id formats. It is empty for a link's subscription, and until the cluster reaches
	// feature.DeliveryIDs.
	forms rows.IDForms
	// This flag is true while a change of the id format is being committed. Nothing is delivered meanwhile.
	setting bool
	// This is the highest position that this leader has delivered to a member.
	handed event.Position
	// This is the time at which the leader last saw a member that computes its own effect ids.
	computed int64
	// alarmUntil is when the alarm about an event with two different effect ids ends. It is 0 if there is no alarm.
	alarmUntil int64
}

func (q *queue) hasForms() bool { return len(q.ids.forms.Spans) > 0 }

// noticeLevel makes the leader compute effect ids once the cluster has reached feature.DeliveryIDs. The dispatcher
// calls it with each view of the state, before it delivers events from that view.
func (d *dispatcher) noticeLevel(v *core.View) (err error) {
	if d.effectKeys != nil || v.Feature < feature.DeliveryIDs {
		return nil
	}
	if d.effectKeys, err = effectid.NewKeys(v); err != nil {
		return err
	}
	for _, q := range d.queues {
		if err := d.loadForms(v, q); err != nil {
			return err
		}
		d.chooseForm(q)
	}
	return nil
}

func (d *dispatcher) loadForms(v *core.View, q *queue) (err error) {
	if d.effectKeys != nil && !q.Linked {
		q.ids.forms, err = d.effectKeys.Forms(v, q.Generation)
	}
	return err
}

// chooseForm commits the effect id format that the queue's members need. The format applies only to events that have
// never been delivered.
func (d *dispatcher) chooseForm(q *queue) {
	if !q.hasForms() || q.ids.setting || len(q.members) == 0 {
		return
	}
	now, last := d.node.Now(), q.ids.forms.Last()
	next := rows.Span{From: max(q.start, q.ids.handed) + 1, Form: rows.FormHashed}
	if slices.ContainsFunc(q.members, func(m *Member) bool { return m.computesIDs }) {
		q.ids.computed = now
		next.Form = rows.FormCounted
	}
	if last.Form == rows.FormOpen || last.From > next.From {
		next.From = last.From
	}
	var due bool
	switch {
	case last.Form != rows.FormCounted:
		due = last.Form != next.Form
	case next.Form == rows.FormCounted:
		due = now-q.ids.forms.Set >= int64(confirmEvery)
	default:
		due = now-max(q.ids.forms.Set, q.ids.computed) >= int64(countedFor)
	}
	if due {
		q.ids.setting = true
		d.proposeForm(q, next)
	}
}

// proposeForm proposes a new effect id format, and retries until the operation is known to be applied.
func (d *dispatcher) proposeForm(q *queue, next rows.Span) {
	d.node.Enqueue(ops.SetIDForm, routerop.SetForm{Generation: q.Generation, Span: next}.Encode(), func(err *event.Error) {
		d.inbox.add(outcome{failed: err != nil, then: func() {
			switch {
			case d.byGeneration[q.Generation] != q:
			case err != nil:
				d.proposeForm(q, next)
			default:
				q.ids.forms.Add(next)
				q.ids.forms.Set = d.node.Now()
				q.ids.setting = false
				d.chooseForm(q) // Members that need another format may have joined meanwhile.
				d.enqueue(q)
			}
		}})
	})
}

// identify sets the effect id in the delivery of a journal event. If the event is a request that may be retried, c
// describes its attempts. Otherwise c is nil.
func (d *dispatcher) identify(v *core.View, m *Member, out *Delivery, h *event.Header, c *rows.Call) (err error) {
	q, p := m.queue, out.Record.Position
	if q.Linked && c != nil && !m.computesIDs {
		// For a link, EffectKey carries the hash that all attempts of the request share.
		out.EffectKey = forward.Call(c.Hash, time.Duration(c.Keep))
	}
	if !q.hasForms() {
		d.warnOfAttemptID(m, p, c)
		return nil
	}
	r := q.ids.forms.At(q.Generation, p)
	// A redriven dead letter keeps its original effect id. Events beyond the committed cursor cannot have been
	// redriven, so they need no lookup.
	if p <= q.committed {
		if r, err = effectid.KeptRecipe(v, r, p); err != nil {
			return err
		}
	}
	q.ids.handed = max(q.ids.handed, p)
	if m.computesIDs || r.Form != rows.FormHashed {
		d.warnOfAttemptID(m, p, c)
	}
	if m.computesIDs {
		out.Generation = d.effectKeys.Number(r, p)
		if r.Form == rows.FormHashed {
			d.alarmChanged(q, p)
		}
		return nil
	}
	out.EffectKey, err = d.effectKeys.Of(v, r, out.Record, h)
	if err != nil || r.Form != rows.FormHashed {
		return err
	}
	work, err := d.effectKeys.OfWork(r, out.Record, h, c)
	if err != nil || work == "" {
		return err
	}
	out.EffectKey, out.EventKey = work, out.EffectKey+effectid.WorkMark+work
	if c == nil {
		return nil
	}
	if first := q.ids.forms.At(q.Generation, c.First); p != c.First && first.Form != rows.FormHashed {
		// Keep the effect id of the request's first attempt, which was made before ids were hashed.
		out.EffectKey = d.effectKeys.At(first, c.First)
	}
	return nil
}

// identifyUnrecorded sets the effect id of a request that is not stored in the journal. It does not wait until an id
// format is committed.
func (d *dispatcher) identifyUnrecorded(m *Member, out *Delivery) {
	q, p := m.queue, out.Record.Position
	if !q.hasForms() {
		return
	}
	r := q.ids.forms.At(q.Generation, p)
	if r.Form == rows.FormOpen && q.ids.computed == 0 {
		r.Form = rows.FormHashed // chooseForm is about to commit this format.
	}
	if m.computesIDs {
		out.Generation = d.effectKeys.Number(r, p)
	} else {
		out.EffectKey = d.effectKeys.At(r, p)
	}
}

// alarmChanged raises the alarm that an event may have two effect ids. This happens if the leader has assigned a hashed
// id, but the event goes to an older client that computes its own id.
func (d *dispatcher) alarmChanged(q *queue, p event.Position) {
	d.logger.Warn("an event may have had two effect ids", "subscription", q.Config.Name, "position", uint64(p))
	if q.ids.alarmUntil == 0 {
		d.node.Alarm(changedAlarm+q.Config.Name, fmt.Sprintf("subscription %q: the event at position %d may have had two effect ids, "+
			"because an older client took it over; check other systems for a repeat, and upgrade that client. The leader's log names all such events",
			q.Config.Name, p))
	}
	q.ids.alarmUntil = d.node.Now() + int64(changedFor)
}

// tickIDs switches subscriptions to hashed effect ids once no older client needs the unhashed format. It also clears
// the expired alarms about effect ids.
func (d *dispatcher) tickIDs(now int64) {
	var lasting []string
	for name, q := range d.queues {
		d.chooseForm(q)
		if now < q.ids.alarmUntil {
			lasting = append(lasting, changedAlarm+name)
		} else {
			q.ids.alarmUntil = 0
		}
	}
	d.node.ClearAlarms(changedAlarm, lasting)
}
