package consensus

import (
	"cmp"
	"context"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Caller is who sends commits. The zero Caller is anonymous, whose rights nobody looks at.
type Caller struct {
	// Principal opens sessions, which then serve nobody else. Empty: anonymous.
	Principal string
	// Grants returns the caller's grants, and the edition of the rights that has them; nil:
	// everything. It is called for each submission, and again where rights are taken away before a
	// commit is executed.
	Grants func() (Grants, uint64)
	// InsteadOfAppend returns a right that serves in the place of the rights to an event's stream and
	// source, or false if there is none. It may be nil.
	InsteadOfAppend func(v *core.View, stream string, encoded []byte) (core.Right, bool)
	// Lacked is called with the right for which a commit is refused. If the commit settles a delivery,
	// settles is the caller's right to do so. Lacked may be nil.
	Lacked func(right, settles core.Right)
}

// Grants are the rights of a caller.
type Grants interface {
	Everything() bool         // which saves looking at the commits
	Allows(r core.Right) bool // false also for rights that it does not know
}

// permit checks the commits of one submission.
type permit struct {
	caller   Caller
	seal     core.Seal
	level    uint32                            // the cluster's feature level
	grants   Grants                            // nil: everything is allowed
	fits     func(encoded []byte) *event.Error // nil: all events do
	view     *core.View                        // nil without grants and fits
	machines *core.Mux
	caughtUp bool // the node has caught up since the submission came
	behind   bool // the last commit names a thing that this node does not know, see core.Right.Unseen
}

// permitOf returns the permit of a caller. Its close must follow.
func (w *writes) permitOf(caller Caller) permit {
	meta := w.core.Load().Meta()
	p := permit{caller: caller, seal: core.Seal{Principal: caller.Principal, Editions: meta.Editions}, level: meta.Feature, machines: w.machines}
	if rules, ok := w.machines.EventRules(); ok {
		p.seal.Editions[core.Types], p.fits = rules.Edition, rules.Check
	}
	if caller.Grants != nil {
		grants, edition := caller.Grants()
		p.seal.Editions[core.Rights] = edition
		if !grants.Everything() {
			p.grants = grants
		}
	}
	if p.grants != nil || p.fits != nil {
		p.view = w.core.View()
	}
	return p
}

func (p *permit) close() {
	if p.view != nil {
		p.view.Close()
	}
}

// check refuses a commit for which the caller lacks a right, and notes the events that do not fit their
// types. The commit was found valid.
func (p *permit) check(commit []byte) error {
	p.seal.Unseen, p.seal.Refused, p.behind = false, nil, false
	if p.view == nil {
		return nil
	}
	if err := p.fitAll(commit); err != nil || p.grants == nil {
		return err
	}
	var refused *event.Error
	var previous, lacked, settles core.Right
	p.seal.Granted = p.seal.Granted.Reset()
	unseen, err := p.machines.Rights(p.view, commit, func(r core.Right) {
		if r.Verb == core.Consume && settles.Delivered == 0 && r.Delivered != 0 && p.grants.Allows(r) {
			settles = r
		}
		if refused != nil {
			return
		}
		appended := r
		if r.Object == core.Sources { // the right to an event's source directly follows the right to its stream
			appended = previous
		}
		previous = r
		var has bool
		if r.Deferred {
			p.seal.Granted, has = p.seal.Granted.With(r, p.grants.Allows)
		} else if has = p.grants.Allows(r) || p.allowsInstead(appended); !has {
			lacked = r
			refused = r.LackedBy(cmp.Or(p.seal.Principal, "anonymous"), p.grants.Allows)
		}
		p.behind = p.behind || r.Unseen && !has
	})
	if refused != nil {
		if p.caller.Lacked != nil {
			p.caller.Lacked(lacked, settles)
		}
		return refused
	}
	p.seal.Unseen = unseen
	return err
}

// allowsInstead reports whether the caller has a right that replaces the right to append an event.
func (p *permit) allowsInstead(r core.Right) bool {
	if r.Verb != core.Append || r.Event == nil || p.caller.InsteadOfAppend == nil {
		return false
	}
	other, ok := p.caller.InsteadOfAppend(p.view, r.Name, r.Event)
	return ok && p.grants.Allows(other)
}

// fitAll notes the events of a commit that do not fit their types.
func (p *permit) fitAll(commit []byte) error {
	if p.fits == nil {
		return nil
	}
	var refused *event.Error
	err := p.machines.Events(p.view, commit, func(op int, encoded []byte) {
		if refused == nil {
			refused = p.fit(op, encoded)
		}
	})
	if refused != nil {
		return refused
	}
	return err
}

// fit notes an event that does not fit its type. Apply refuses it, unless it is there already.
func (p *permit) fit(op int, encoded []byte) *event.Error {
	err := p.fits(encoded)
	if err == nil || err.Code != event.CodeInvalid {
		return err
	}
	p.seal.Refused = append(p.seal.Refused, core.Refuse(op, encoded, err))
	return nil
}

// permit checks a commit. If it names something that this node does not know, such as a run that was begun
// through another node, the node first catches up. So it does before it denies a right, which may be new.
func (w *writes) permit(p *permit, caller Caller, commit []byte) error {
	err := p.check(commit)
	if code := event.CodeOf(err); p.caughtUp || code != event.CodeNotFound && code != event.CodeDenied && !p.behind {
		return err
	}
	ctx, cancel := context.WithTimeout(w.lifetime, answerPatience)
	defer cancel()
	if err := w.catchUp(ctx); err != nil {
		return err
	}
	p.close()
	*p = w.permitOf(caller)
	p.caughtUp = true
	return p.check(commit)
}

// appendTo appends a checked commit with its seal.
func (p *permit) appendTo(dst, commit []byte, info core.CommitInfo, waiter uint64) []byte {
	p.seal.Waiter = waiter
	seal := p.seal.Within(p.level)
	return seal.Append(dst, commit, info)
}

// outdated is a commit without a session that was not executed, since rights were taken away
// after it was checked.
type outdated struct {
	caller Caller
	commit []byte
	index  int
	done   Done
}

// sendAgain checks such commits again and has them executed, in their order.
func (w *writes) sendAgain(list []outdated) {
	if !w.beginTask() {
		for _, o := range list {
			o.done(o.index, nil, event.Errorf(event.CodeUnavailable, "the node is stopping"))
		}
		return
	}
	go func() {
		defer w.tasks.Done()
		for _, o := range list {
			w.SubmitAs(o.caller, [][]byte{o.commit}, func(_ int, result []byte, err *event.Error) { o.done(o.index, result, err) })
		}
	}()
}
