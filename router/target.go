package router

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/format/wire"
)

// A target is a URL to push events to, or a workflow to start or signal. A subscription with a target is delivered like
// any other: each node joins it as a member (package server). The router only stores the target, lists such
// subscriptions, and reports their changes. There is one difference: a new leader counts no failed attempt for the
// pending events of a push (lead_load.go).
//
// A config without the field target keeps the stored target, so that older clients do not drop it. An empty target
// removes the stored target.
//
// The nodes act with the permissions of the principal that set the target, called its maker. Sending an identical
// target does not change the maker, because clients send back the config that they have read.

// fieldTarget is the protobuf field number of the target in an edri.v1.SubscriptionConfig.
const fieldTarget = 17

// maxTargets is how many subscriptions may have a target, such as a push URL. Each costs one member on every node.
const maxTargets = 1000

// noteTarget reports a change to a subscription that has or had a target, such as a push URL.
type noteTarget struct{}

// decodeTarget reads an edri.v1.SubscriptionTarget.
func decodeTarget(b []byte) (*event.Target, error) {
	t := new(event.Target)
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&t.Push)
		case 2:
			f.SetString(&t.Secret)
		case 3:
			f.SetBool(&t.Binary)
		case 4:
			f.SetString(&t.StartWorkflow)
		case 5:
			f.SetString(&t.Signal)
		case 6:
			f.SetString(&t.RunID)
		case 7:
			f.SetString(&t.Maker)
		case 8:
			f.SetString(&t.Headers)
			if t.Headers == "" {
				// Reject the field if it is present but empty. Older nodes cannot decode it, and the feature level
				// check (levelOfConfig) would not notice it.
				f.Unknown()
			}
		case 9:
			f.SetBool(&t.SameWorkflow)
			if !t.SameWorkflow { // like empty headers
				f.Unknown()
			}
		default:
			f.Unknown()
		}
	}
	return t, f.Err()
}

// withTarget returns a copy of a valid encoded config, with its target replaced by t. A zero t removes the target.
func withTarget(config []byte, t *event.Target) []byte {
	var out []byte
	for len(config) > 0 {
		number, _, size := protowire.ConsumeField(config)
		if size < 0 {
			break // This cannot happen, because decodeConfig has accepted the config.
		}
		if number != fieldTarget {
			out = append(out, config[:size]...)
		}
		config = config[size:]
	}
	if t.IsZero() {
		return out
	}
	b := wire.AppendBool(wire.AppendBytes(wire.AppendBytes(nil, 1, t.Push), 2, t.Secret), 3, t.Binary)
	b = wire.AppendBytes(wire.AppendBytes(wire.AppendBytes(b, 4, t.StartWorkflow), 5, t.Signal), 6, t.RunID)
	b = wire.AppendBool(wire.AppendBytes(wire.AppendBytes(b, 7, t.Maker), 8, t.Headers), 9, t.SameWorkflow)
	return wire.AppendMessage(out, fieldTarget, b)
}

// targetOf returns the push URL or workflow to which a config sends events, or nil if it has neither.
func targetOf(name, config []byte) (*event.Target, error) {
	s, _, err := decodeConfig(config)
	if err != nil {
		return nil, fmt.Errorf("%w: config of %q: %w", errRow, name, err)
	}
	return s.Target, nil
}

// retarget decides which target, such as a push URL, a subscription has after a client has sent a config. It returns
// the config to store, and updates the list of subscriptions with targets. The previous config (stored) is nil for a
// new subscription.
func retarget(tx *core.Tx, name, stored, config []byte) ([]byte, error) {
	was, err := targetOf(name, stored)
	if err != nil {
		return nil, err
	}
	is, err := targetOf(name, config)
	if hasHeadersWithoutPush(is) {
		// An older client does not know about headers, and sends them back unchanged even when it removes the push URL.
		// Drop the headers in that case.
		if was == nil || was.Headers != is.Headers {
			return nil, event.Errorf(event.CodeInvalid, "headers: needs push")
		}
		is.Headers = ""
	}
	switch {
	case err != nil || was == nil && is == nil:
		return config, err
	case is == nil:
		is = was
		// Check the caller's permissions for the stored target again. The node that checked them first may have seen an
		// older target.
		for _, r := range targetRights(was) {
			if !tx.Granted().Allows(r.Verb, r.Object, r.Name) {
				return nil, event.Errorf(event.CodeCheckFailed, "the target of subscription %q has changed since the rights were checked; try again", name)
			}
		}
	case is.IsZero():
		return withTarget(config, nil), unlistTarget(tx, name)
	case was == nil || *is != *was:
		is.Maker = cmp.Or(tx.Principal(), "anonymous")
	}
	if was == nil {
		if err := countRows(tx, targetCountKey, "subscriptions with a target", +1, maxTargets); err != nil {
			return nil, err
		}
		tx.Put(targetKey(name), []byte{rowVersion})
	}
	tx.Note(noteTarget{})
	return withTarget(config, is), nil
}

func hasHeadersWithoutPush(t *event.Target) bool { return t != nil && t.Push == "" && t.Headers != "" }

// tellTarget reports whether a subscription has a target, such as a push URL. If so, it notifies the node that the
// subscription has changed.
func tellTarget(tx *core.Tx, name []byte) (bool, error) {
	row, err := tx.Get(targetKey(name))
	if row != nil {
		tx.Note(noteTarget{})
	}
	return row != nil, err
}

// unlistTarget removes a subscription from the list of subscriptions with a target, such as a push URL, if it is
// listed.
func unlistTarget(tx *core.Tx, name []byte) error {
	if had, err := tellTarget(tx, name); !had {
		return err
	}
	tx.Delete(targetKey(name))
	return countRows(tx, targetCountKey, "subscriptions with a target", -1, maxTargets)
}

// checkSecret verifies that a push's Secret and Headers are valid names for files in the nodes' secrets directories.
func checkSecret(t *event.Target) error {
	if t == nil {
		return nil
	}
	if err := secrets.CheckName(t.Secret); t.Secret != "" && err != nil {
		return event.Errorf(event.CodeInvalid, "secret: %v", err)
	}
	if err := secrets.CheckName(t.Headers); t.Headers != "" && err != nil {
		return event.Errorf(event.CodeInvalid, "headers: write them into a secret, one on each line; %v", err)
	}
	return nil
}

// targetRights returns the permissions that a caller needs to send a subscription's events to a URL or a workflow.
//
// If the events only signal existing runs, their workflow is not known in advance. The permission for the workflow is
// then checked at each signal.
func targetRights(t *event.Target) (rights []core.Right) {
	need := func(verb core.Verb, object core.Object, name string) {
		if name != "" {
			rights = append(rights, core.Right{Verb: verb, Object: object, Name: name})
		}
	}
	need(core.Push, core.URLs, t.Push)
	need(core.Use, core.Secrets, t.Secret)
	need(core.Use, core.Secrets, t.Headers)
	need(core.Start, core.Workflows, t.StartWorkflow)
	if t.Signal != "" {
		need(core.Signal, core.Workflows, t.StartWorkflow)
	}
	return rights
}

// rightsToRedefine returns the rights that a caller needs to store a config. If the config keeps the stored target,
// they include the rights for that target.
func rightsToRedefine(v *core.View, name, config []byte) ([]core.Right, error) {
	rights := rightsToDefine(name, config)
	// The error can be ignored, because the operation's check rejects a malformed config.
	if given, _ := targetOf(name, config); given != nil || v == nil {
		return rights, nil
	}
	s, _, err := SubscriptionOf(v, string(name))
	if s.Config.Target != nil {
		for _, r := range targetRights(s.Config.Target) {
			rights = append(rights, core.Found(r)...)
		}
	}
	return rights, err
}

// restoredNote tells operators why the pushes of a restored cluster are paused.
const restoredNote = "the cluster was restored, and the original may still push"

// PausedByRestore reports whether a restore has paused the subscription, and no operator has resumed or paused it
// since.
func (s *Subscription) PausedByRestore() bool { return s.Paused && s.Note == restoredNote }

// pausePushes implements core.StateMachine.Restored. It pauses all pushes, because the original cluster may still send
// them.
func pausePushes(tx *core.Tx) error {
	var names [][]byte
	it := tx.Scan([]byte{kindTarget}, []byte{kindTarget + 1}, false)
	for it.Next() {
		names = append(names, bytes.Clone(it.Key()[1:]))
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return err
	}
	for _, name := range names {
		s, err := ownSubscription(tx, name)
		if err != nil {
			return err
		}
		t, err := targetOf(name, s.config)
		if err != nil {
			return err
		}
		if t.Push != "" && !s.paused {
			s.paused, s.note = true, []byte(restoredNote)
			putSubscription(tx, name, &s)
		}
	}
	return nil
}

// Targets yields the subscriptions that send their events to a URL or a workflow. The sequence stops after the first
// error.
func Targets(v *core.View) iter.Seq2[Subscription, error] {
	return func(yield func(Subscription, error) bool) {
		it := v.Scan(machineName, []byte{kindTarget}, []byte{kindTarget + 1}, false)
		defer it.Close()
		for it.Next() {
			s, ok, err := SubscriptionOf(v, string(it.Key()[1:]))
			if err == nil && (!ok || s.Config.Target == nil) {
				err = fmt.Errorf("%w: subscription %q is listed with a target, and has none", errRow, it.Key()[1:])
			}
			if !yield(s, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Subscription{}, err)
		}
	}
}
