package simulator

import (
	"context"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// mail is the number that a signal carries.
type mail int

// post is the bank's book of mails. Like the bank, it drops a call whose id it knows.
type post struct {
	report *report

	mu        sync.Mutex
	sent      []*part // the mailbox of each acknowledged mail
	calls     map[string][]mail
	delivered []mail
}

func (o *post) deliver(id string, box *part, mails []mail) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if first, known := o.calls[id]; known {
		if !slices.Equal(first, mails) {
			o.report.breach(sharedID, box, "the mails %v came with the id of %v", mails, first)
		}
		return
	}
	o.report.log("  the bank books the mails %v", mails)
	if slices.ContainsFunc(mails, func(m mail) bool { return slices.Contains(o.delivered, m) }) {
		o.report.breach(mailTwice, box, "one of %v", mails)
	}
	o.calls[id] = mails
	o.delivered = append(o.delivered, mails...)
}

// mailbox returns the part after which the signals of a batch are named. Each branch has its own, because two open
// waits for signals of one name are a stated limit.
func (p *part) mailbox() *part {
	for !p.isFlow() && !p.parent.is(all) {
		p = p.parent
	}
	return p.first()
}

// mailboxes returns the mailboxes of a flow's chain of runs.
func (p *part) mailboxes() (boxes []*part) {
	for _, b := range p.first().find(batch) {
		if b.flow().first() == p.first() && !slices.Contains(boxes, b.mailbox()) {
			boxes = append(boxes, b.mailbox())
		}
	}
	return boxes
}

func (x *execution) deliver(ctx workflows.Context, p *part) error {
	size := p.size
	if x.has(ctx, p, otherInput) {
		size = size%3 + 1
	}
	mails, err := workflows.Signals[mail](ctx, "mail-"+p.mailbox().label).ReceiveBatch(ctx, workflows.BatchOptions{Max: size})
	if err != nil {
		return err
	}
	x.Mails = append(x.Mails, mails...)
	_, err = workflows.NewStep(p.stepName(), func(ctx context.Context, mails []mail) (int, error) {
		x.post.deliver(workflows.EffectID(ctx), p.mailbox(), mails)
		return 0, x.work(ctx, p.takes, stops)
	}).Do(ctx, mails)
	return err
}

// awaitApproval waits for an event or a signal, whose data says which part it approves.
func (x *execution) awaitApproval(ctx workflows.Context, p *part) (err error) {
	var got string
	if p.is(signOff) {
		got, err = workflows.Signals[string](ctx, x.nameOf(ctx, p, p.label)).Receive(ctx)
	} else {
		match := workflows.Match{Type: x.nameOf(ctx, p, "approved"), Values: map[string]string{"subject": p.label}}
		if x.has(ctx, p, otherInput) {
			match.Values["source"] = "/shop"
		}
		var e event.Recorded
		e, err = workflows.NextEvent(ctx, match).Get(ctx)
		got = e.Subject
	}
	if err == nil && got != p.label {
		x.excuseFinishedCall(p, got)
		x.misread = append(x.misread, p)
	}
	return err
}

// feed sends some mails to each open run, and gives the approvals that the bits of a.variant choose.
func (w *world) feed(a act) error {
	for i, p := range w.program.find(approval, signOff) {
		if r := w.lastRun(p.flow()); r != nil && isRunning(r) && a.variant>>(i%10)&1 == 1 {
			w.approve(r, p)
		}
	}
	for _, r := range where(w.runs, isRunning) {
		for _, box := range r.flow.mailboxes() {
			for range 1 + a.target%6 {
				w.sendMail(r, box)
			}
		}
	}
	return nil
}

// approve sends an approval under each name that the code may have for it.
func (w *world) approve(r *seenRun, p *part) {
	w.log("approve %s", p.label)
	names := []string{"approved"}
	if p.is(signOff) {
		names = []string{p.label}
	}
	if p.edit == renamed {
		names = append(names, newName(names[0]))
	}
	for _, name := range names {
		if p.is(signOff) {
			_ = w.cluster.Signal(r.ID, name, p.label) // the run may have ended
		} else {
			w.cluster.Append("approvals", event.Event{Type: name, Source: "/shop", Subject: p.label})
		}
	}
	synctest.Wait()
}

func (w *world) sendMail(r *seenRun, box *part) {
	next := len(w.post.sent)
	if w.cluster.Signal(r.ID, "mail-"+box.label, next) == nil {
		w.log("mail %d for %s", next, box.label)
		w.post.sent = append(w.post.sent, box)
	}
}

// feedUntil feeds the runs every few seconds, until done returns true or no run can use it.
func (w *world) feedUntil(done func() bool) {
	isHungry := func(r *seenRun) bool {
		return isRunning(r) && !r.Paused && len(r.flow.find(approval, signOff, batch)) > 0
	}
	for round := 0; round < 40 && !done() && slices.ContainsFunc(w.runs, isHungry); round++ {
		w.must(w.feed(act{target: round, variant: -1}))
		w.pass(3 * time.Second)
	}
}

// judgeMail checks that a successful run has delivered each mail up to the last one that it took. The others are unread.
func (w *world) judgeMail(r *seenRun) {
	returns := w.facts.like(fact{kind: succeeded, flow: r.flow})
	taken := returns[len(returns)-1].mails
	for m, box := range w.post.sent {
		isDue := slices.ContainsFunc(taken, func(later mail) bool { return later >= mail(m) && w.post.sent[later] == box })
		if isDue && !slices.Contains(w.post.delivered, mail(m)) {
			w.breach(mailLost, box, "mail %d has reached no step", m)
		}
	}
}
