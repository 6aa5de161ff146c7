package consensus

import (
	"context"
	"time"
	"uuid"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// minRetentionAge is the shortest allowed retention age. It keeps an age that was given in the wrong unit from deleting
// the whole history at once.
const minRetentionAge = time.Second

// RetentionChange has new values for the retention settings. A nil field leaves its setting unchanged.
type RetentionChange struct {
	Age    *time.Duration
	Bytes  *uint64
	Events *uint64
	// KeepRunHistory is core.SettingKeepRunHistory.
	KeepRunHistory *bool
}

// Check validates the change. It returns the *event.Error with which SetRetention would refuse the change, or nil.
func (change RetentionChange) Check() error {
	_, err := change.settings()
	return err
}

type retentionSetting struct {
	name  string
	value uint64
}

func (change RetentionChange) settings() (changed []retentionSetting, _ error) {
	if age := change.Age; age != nil {
		if *age != 0 && *age < minRetentionAge {
			return nil, event.Errorf(event.CodeInvalid, "retention age %v: must be at least %v, or 0 for no limit", *age, minRetentionAge)
		}
		changed = append(changed, retentionSetting{core.SettingRetentionAge, uint64(*age)})
	}
	if change.Bytes != nil {
		changed = append(changed, retentionSetting{core.SettingRetentionBytes, *change.Bytes})
	}
	if change.Events != nil {
		changed = append(changed, retentionSetting{core.SettingRetentionEvents, *change.Events})
	}
	if keep := change.KeepRunHistory; keep != nil {
		s := retentionSetting{name: core.SettingKeepRunHistory}
		if *keep {
			s.value = 1
		}
		changed = append(changed, s)
	}
	for _, s := range changed {
		if most := core.MostOf(s.name); s.value > most {
			return nil, event.Errorf(event.CodeInvalid, "%s is %d, must be at most %d", s.name, s.value, most)
		}
	}
	return changed, nil
}

// SetRetention changes the replicated retention settings, one after the other. Events outside the new limits are
// permanently deleted within seconds. An error may leave some settings changed. The call is safe to repeat.
func (n *Node) SetRetention(ctx context.Context, change RetentionChange) error {
	changed, err := change.settings()
	if err != nil {
		return err
	}
	if level := n.writes.env.Core.Load().FeatureLevel(); change.KeepRunHistory != nil && level < feature.RunsTakeData {
		return event.Errorf(event.CodeInvalid, "the setting for the history of runs needs feature level %d, and the cluster has level %d: finish the upgrade first",
			feature.RunsTakeData, level)
	}
	for _, s := range changed {
		err := n.writes.execute(ctx, func(waiter uint64) []byte { return core.SettingCommit(s.name, s.value, waiter) })
		if err != nil {
			return err
		}
	}
	return nil
}

// SetRule sets a retention rule, which gives some streams or event types their own maximum age. An age of 0 removes the
// rule. Removing a rule does not bring deleted events back. The call is safe to repeat.
func (n *Node) SetRule(ctx context.Context, r core.Rule) error {
	if err := CheckRule(r); err != nil {
		return err
	}
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.SetRuleCommit(r, waiter) })
}

// CheckRule validates a retention rule without the cluster's state. It returns the *event.Error that SetRule would
// return.
func CheckRule(r core.Rule) error {
	if r.StreamPrefix == "" && r.TypePrefix == "" {
		return event.Errorf(event.CodeInvalid, "a rule of retention needs a prefix of streams, of types, or both")
	}
	if err := event.CheckText("prefix of streams", r.StreamPrefix, event.MaxStreamBytes); err != nil {
		return err
	}
	if err := event.CheckText("prefix of types", r.TypePrefix, event.MaxNameBytes); err != nil {
		return err
	}
	if r.Age != 0 && r.Age < minRetentionAge {
		return event.Errorf(event.CodeInvalid, "retention age %v: must be at least %v, or 0 for no limit", r.Age, minRetentionAge)
	}
	if r.Age != 0 && r.EndsAudit() {
		return event.Errorf(event.CodeInvalid, "the rule would remove events of %s or %s, which is not allowed; use longer prefixes", event.AuditStream, event.TypesStream)
	}
	return nil
}

// PurgeStream deletes a stream's events before the given revision, so that no node returns them in reads. The stream's
// revision numbers continue. Readers that still need the events are notified. The call is safe to repeat.
//
// The events stay on the disks until retention reaches them, or until Erase is called.
//
// The only stream that cannot be purged is the history of a workflow run that still exists; see core.Mux.CheckPurge.
func (n *Node) PurgeStream(ctx context.Context, stream string, before event.Revision) error {
	// Catch up first, because the caller may have seen events that this node has not applied.
	if err := n.reads.Await(ctx, true, 0); err != nil {
		return err
	}
	err := n.purge(ctx, stream, before)
	if event.CodeOf(err) == event.CodeCompacted {
		return event.Errorf(event.CodeUnavailable, "retention deleted a file while it was read; try again")
	}
	return err
}

func (n *Node) purge(ctx context.Context, stream string, before event.Revision) error {
	v := n.View()
	d, err := v.PurgeOf(stream, before)
	v.Close()
	if err != nil {
		return err
	}
	if err := n.purgeDependents(ctx, stream, before); err != nil || d.To == 0 {
		return err
	}
	// Read the state again, now that purgeDependents has deleted the dependent events. Their readers have already been
	// notified, and must not be notified twice.
	v = n.View()
	plan, err := v.PlanPurge(stream, before, d.To)
	v.Close()
	if err != nil {
		return err
	}
	return n.writes.execute(ctx, plan.Commit)
}

// Erase removes purged and expired events from the disks of all nodes. It also removes leftover data of deleted keys,
// runs and dead letters from the state.
//
// Each node works in the background, and also drops the earlier entries of its Raft log. The returned position identifies this erasure. A node has finished once the field
// Pulse.Erased in its status has reached that position.
func (n *Node) Erase(ctx context.Context) (event.Position, error) {
	id := uuid.NewV7()
	err := n.writes.execute(ctx, func(waiter uint64) []byte { return core.EraseCommit(id.String(), waiter) })
	if err != nil {
		return 0, err
	}
	if err := n.reads.Await(ctx, true, 0); err != nil { // catch up, since another node may have executed the commit
		return 0, err
	}
	v := n.View()
	defer v.Close()
	erasure, err := v.Erasure()
	return erasure.Position, err
}

// purgeDependents purges the events that depend on a stream's events before the given revision. Call it before purging
// the stream, because the dependent events are found through the stream's events.
func (n *Node) purgeDependents(ctx context.Context, stream string, before event.Revision) error {
	v := n.View()
	through, err := v.PurgeReach(stream, before)
	if err != nil || through == 0 {
		v.Close()
		return err
	}
	list, err := v.Dependents(stream, through)
	v.Close()
	if err != nil {
		return err
	}
	for _, o := range list {
		if err := n.writes.execute(ctx, func(waiter uint64) []byte { return core.InternalCommit(o.Op, o.Body, waiter) }); err != nil {
			return err
		}
	}
	return nil
}
