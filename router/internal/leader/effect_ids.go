package leader

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// queueIDs is what the leader knows about the effect ids of a subscription.
type queueIDs struct {
	// forms holds the committed effect id formats. It is empty for a link's subscription.
	forms rows.IDForms
	// This flag is true while a change of the id format is being committed. Nothing is delivered meanwhile.
	setting bool
}

// The type effectIDs commits the format of effect ids, and gives each delivery its id.
type effectIDs struct {
	node   Node
	inbox  *inbox.Inbox
	subs   *subscriptions
	alarms *alarms

	keys *effectid.Keys // set once, before the first member joins
}

func (e *effectIDs) loadForms(v *core.View, q *queue) (err error) {
	if !q.Linked {
		q.ids.forms, err = e.keys.Forms(v, q.Generation)
	}
	return err
}

// chooseForm commits hashed effect ids for a subscription that has members, before this leader delivers its first
// event. A subscription that an earlier release has stored may have counted ids. It keeps them for all events that an
// earlier leader may have delivered.
func (e *effectIDs) chooseForm(q *queue) {
	if q.Linked || q.ids.setting || len(q.members) == 0 {
		return
	}
	last := q.ids.forms.Last()
	if last.Form == rows.FormHashed {
		return
	}
	next := rows.Span{From: last.From, Form: rows.FormHashed}
	if last.Form != rows.FormOpen {
		next.From = max(last.From, q.start+1)
	}
	q.ids.setting = true
	e.proposeForm(q, next)
}

// proposeForm proposes a new effect id format, and retries until the operation is known to be applied.
func (e *effectIDs) proposeForm(q *queue, next rows.Span) {
	e.node.Enqueue(ops.SetIDForm, routerop.SetForm{Generation: q.Generation, Span: next}.Encode(), func(err *event.Error) {
		e.inbox.Add(inbox.Outcome{Failed: err != nil, Then: func() {
			switch {
			case e.subs.byGeneration[q.Generation] != q:
			case err != nil:
				e.proposeForm(q, next)
			default:
				q.ids.forms.Add(next)
				q.ids.setting = false
				e.subs.enqueue(q)
			}
		}})
	})
}

// identify sets the effect id in the delivery of a journal event. If the event is a request that may be retried, c
// describes its attempts. Otherwise c is nil.
func (e *effectIDs) identify(v *core.View, m *Member, out *Delivery, h *event.Header, c *rows.Call) (err error) {
	q, p := m.queue, out.Record.Position
	if q.Linked {
		if c != nil {
			// For a link, EffectKey carries the hash that all attempts of the request share.
			out.EffectKey = forward.Call(c.Hash, time.Duration(c.Keep))
		}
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
	if r.Form != rows.FormHashed {
		e.alarms.warnOfAttemptID(m, p, c)
	}
	out.EffectKey, err = e.keys.Of(v, r, out.Record, h)
	if err != nil || r.Form != rows.FormHashed {
		return err
	}
	work, err := e.keys.OfWork(q.Config.Name, r, out.Record, h, c)
	if err != nil || work == "" {
		return err
	}
	out.EffectKey, out.EventKey = work, out.EffectKey+effectid.WorkMark+work
	if c == nil {
		return nil
	}
	if first := q.ids.forms.At(q.Generation, c.First); p != c.First && first.Form != rows.FormHashed {
		// Keep the effect id of the request's first attempt, which was made before ids were hashed.
		out.EffectKey = e.keys.At(first, c.First)
	}
	return nil
}

// identifyUnrecorded sets the effect id of a request that is not stored in the journal. It does not wait until an id
// format is committed.
func (e *effectIDs) identifyUnrecorded(m *Member, out *Delivery) {
	q, p := m.queue, out.Record.Position
	if q.Linked {
		return
	}
	r := q.ids.forms.At(q.Generation, p)
	if r.Form == rows.FormOpen {
		r.Form = rows.FormHashed // chooseForm is about to commit this format.
	}
	out.EffectKey = e.keys.At(r, p)
}
