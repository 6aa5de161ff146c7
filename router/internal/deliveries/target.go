package deliveries

import (
	"bytes"
	"cmp"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// A target is a URL to push events to, or a workflow to start or signal. A subscription with a target is delivered like
// any other: each node joins it as a member (package server). The router only stores the target, lists such
// subscriptions, and reports their changes. There is one difference: a new leader counts no failed attempt for the
// pending events of a push (router/internal/leader/load.go).
//
// A config without the field target keeps the stored target, so that older clients do not drop it. An empty target
// removes the stored target.
//
// The nodes act with the permissions of the principal that set the target, called its maker. Sending an identical
// target does not change the maker, because clients send back the config that they have read.

// MaxTargets is how many subscriptions may have a target, such as a push URL. Each costs one member on every node.
const MaxTargets = 1000

// retarget decides which target, such as a push URL, a subscription has after a client has sent a config. It returns
// the config to store, and updates the list of subscriptions with targets. The previous config (stored) is nil for a
// new subscription.
func retarget(tx *core.Tx, name, stored, config []byte) ([]byte, error) {
	was, err := subconfig.TargetOf(name, stored)
	if err != nil {
		return nil, err
	}
	is, err := subconfig.TargetOf(name, config)
	if subconfig.HasHeadersWithoutPush(is) {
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
		for _, r := range subconfig.TargetRights(was) {
			if !tx.Granted().Allows(r.Verb, r.Object, r.Name) {
				return nil, event.Errorf(event.CodeCheckFailed, "the target of subscription %q has changed since the rights were checked; try again", name)
			}
		}
	case is.IsZero():
		return subconfig.WithTarget(config, nil), unlistTarget(tx, name)
	case was == nil || *is != *was:
		is.Maker = cmp.Or(tx.Principal(), "anonymous")
	}
	if was == nil {
		if err := rows.AddToCounter(tx, rows.TargetCountKey, "subscriptions with a target", +1, MaxTargets); err != nil {
			return nil, err
		}
		tx.Put(rows.TargetKey(name), []byte{rows.Version})
	}
	tx.Note(note.Target{})
	return subconfig.WithTarget(config, is), nil
}

// tellTarget reports whether a subscription has a target, such as a push URL. If so, it notifies the node that the
// subscription has changed.
func tellTarget(tx *core.Tx, name []byte) (bool, error) {
	row, err := tx.Get(rows.TargetKey(name))
	if row != nil {
		tx.Note(note.Target{})
	}
	return row != nil, err
}

// unlistTarget removes a subscription from the list of subscriptions with a target, such as a push URL, if it is
// listed.
func unlistTarget(tx *core.Tx, name []byte) error {
	if had, err := tellTarget(tx, name); !had {
		return err
	}
	tx.Delete(rows.TargetKey(name))
	return rows.AddToCounter(tx, rows.TargetCountKey, "subscriptions with a target", -1, MaxTargets)
}

// PausePushes implements core.StateMachine.Restored. It pauses all pushes, because the original cluster may still send
// them.
func PausePushes(tx *core.Tx) error {
	var names [][]byte
	it := tx.Scan([]byte{rows.KindTarget}, []byte{rows.KindTarget + 1}, false)
	for it.Next() {
		names = append(names, bytes.Clone(it.Key()[1:]))
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return err
	}
	for _, name := range names {
		s, err := rows.OwnSubscription(tx, name)
		if err != nil {
			return err
		}
		t, err := subconfig.TargetOf(name, s.Config)
		if err != nil {
			return err
		}
		if t.Push != "" && !s.Paused {
			s.Paused, s.Note = true, []byte(rows.RestoredNote)
			rows.PutSubscription(tx, name, &s)
		}
	}
	return nil
}
