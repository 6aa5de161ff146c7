package consensus

import (
	"cmp"
	"context"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Caller identifies the sender of commits. The zero Caller is anonymous, and its permissions are not checked.
type Caller struct {
	// Principal is the caller's identity, or empty if it is anonymous. Only this principal can use the sessions that it
	// opens.
	Principal string
	// Grants returns the caller's permissions and a version number, which rises when permissions are revoked. If Grants
	// is nil, everything is allowed. Grants is called in each call of SubmitAs, and again if permissions are revoked
	// before a commit is executed.
	Grants func() (Grants, uint64)
	// InsteadOfAppend lets a caller append an event without permissions for the event's stream and source. It returns
	// the permission that the caller needs instead, or false if there is no such permission. The field may be nil.
	InsteadOfAppend func(v *core.View, stream string, encoded []byte) (core.Right, bool)
	// Lacked is called with the missing permission when a commit is denied. If the commit acknowledges or rejects a
	// delivered event, the second argument is the caller's permission to do so. Lacked may be nil.
	Lacked func(right, settles core.Right)
}

// Grants are the permissions of a caller.
type Grants interface {
	Everything() bool         // if true, commits need no permission check
	Allows(r core.Right) bool // returns false for unknown permissions
}

// permit checks the permissions and event schemas for the commits of one SubmitAs call.
type permit struct {
	caller   Caller
	seal     core.Seal
	grants   Grants                            // nil: everything is allowed
	fits     func(encoded []byte) *event.Error // validates an event against its type; nil accepts all events
	view     *core.View                        // nil if neither permissions nor events need a check
	machines *core.Mux
	caughtUp bool // the node has already caught up with the leader once for these commits
	// behind is true if this node may lag behind the leader, because the last checked commit refers to an object that
	// the node does not know. See core.Right.Unseen.
	behind bool
}

// permitOf returns a permit, which checks a caller's commits for missing permissions and invalid events. Close the
// permit after use.
func (w *writes) permitOf(caller Caller) permit {
	meta := w.env.Core.Load().Meta()
	p := permit{caller: caller, seal: core.Seal{Principal: caller.Principal, Editions: meta.Editions}, machines: w.machines}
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
		p.view = w.env.Core.View()
	}
	return p
}

func (p *permit) close() {
	if p.view != nil {
		p.view.Close()
	}
}

// check refuses a commit if the caller lacks a permission, and records the events that do not match the schemas of
// their types. The commit must have passed CheckCommit.
func (p *permit) check(commit []byte) error {
	p.seal.Unseen, p.seal.Refused, p.behind = false, nil, false
	if p.view == nil {
		return nil
	}
	if err := p.validateEvents(commit); err != nil || p.grants == nil {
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
		// machines.Rights reports the permission for an event's source right after the permission for its stream.
		if r.Object == core.Sources {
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

// allowsInstead is for a caller that lacks the given permission to append an event. It reports whether the caller has
// an alternative permission; see Caller.InsteadOfAppend.
func (p *permit) allowsInstead(r core.Right) bool {
	if r.Verb != core.Append || r.Event == nil || p.caller.InsteadOfAppend == nil {
		return false
	}
	other, ok := p.caller.InsteadOfAppend(p.view, r.Name, r.Event)
	return ok && p.grants.Allows(other)
}

// validateEvents validates each event of a commit against the schema of its type. It records the violations in p.seal,
// which goes into the Raft log with the commit.
func (p *permit) validateEvents(commit []byte) error {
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

// fit validates one event against the schema of its type. It records a violation in p.seal, which goes into the Raft
// log with the commit. When the commit is applied, the event is refused unless it duplicates a stored event.
func (p *permit) fit(op int, encoded []byte) *event.Error {
	err := p.fits(encoded)
	if err == nil || err.Code != event.CodeInvalid {
		return err
	}
	p.seal.Refused = append(p.seal.Refused, core.Refuse(op, encoded, err))
	return nil
}

// permit checks the permissions and the events of a commit.
//
// If a permission or an object is missing, this node catches up with the leader and checks again. The node may simply
// not have seen a new permission yet, or a run that was started through another node.
func (w *writes) permit(p *permit, caller Caller, commit []byte) error {
	err := p.check(commit)
	if code := event.CodeOf(err); p.caughtUp || code != event.CodeNotFound && code != event.CodeDenied && !p.behind {
		return err
	}
	ctx, cancel := context.WithTimeout(w.env.Lifetime, peercall.AnswerPatience)
	defer cancel()
	if err := w.catchUp(ctx); err != nil {
		return err
	}
	p.close()
	*p = w.permitOf(caller)
	p.caughtUp = true
	return p.check(commit)
}

// appendTo appends a checked commit to dst, together with its seal. The seal has the caller's identity, the results of
// the checks, and the id of the call that waits for the result.
func (p *permit) appendTo(dst, commit []byte, info core.CommitInfo, waiter uint64) []byte {
	p.seal.Waiter = waiter
	return p.seal.Append(dst, commit, info)
}

// outdated is a commit that was not executed, because permissions were revoked after it was checked. The commit has no
// client session, so this node checks and submits it again itself.
type outdated struct {
	caller Caller
	commit []byte
	index  int
	done   Done
}

// sendAgain retries commits that were not executed because their permission checks had become outdated. It checks them
// again, and submits them in their original order.
func (w *writes) sendAgain(list []outdated) {
	if !w.env.BeginTask() {
		for _, o := range list {
			o.done(o.index, nil, event.Errorf(event.CodeUnavailable, "the node is stopping"))
		}
		return
	}
	go func() {
		defer w.env.Tasks.Done()
		for _, o := range list {
			w.SubmitAs(o.caller, [][]byte{o.commit}, func(_ int, result []byte, err *event.Error) { o.done(o.index, result, err) })
		}
	}()
}

type askerKey struct{}

// AskedBy returns a context for calls that change the cluster. The events that record these changes name the principal
// as the caller who made them. An empty principal is anonymous.
func AskedBy(ctx context.Context, principal string) context.Context {
	return context.WithValue(ctx, askerKey{}, principal)
}

type guardKey struct{}

// GuardedBy returns a context in which Node.Propose begins its commit with a guard, such as an idempotency key. The
// guard must be a valid operation, encoded as the field edri.v1.Commit.ops.
func GuardedBy(ctx context.Context, guard []byte) context.Context {
	return context.WithValue(ctx, guardKey{}, guard)
}

func askerOf(ctx context.Context) string {
	principal, _ := ctx.Value(askerKey{}).(string)
	return principal
}
