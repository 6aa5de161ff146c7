package consensus

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// minRetentionAge keeps a slip of the unit from ending the whole history at once.
const minRetentionAge = time.Second

// RetentionChange has the new values of retention's settings; nil: unchanged.
type RetentionChange struct {
	Age    *time.Duration
	Bytes  *uint64
	Events *uint64
}

// SetRetention changes replicated settings, one after the other. Events outside the new
// limits are deleted within seconds, for good. An error may leave some settings changed;
// to repeat the call is safe.
func (n *Node) SetRetention(ctx context.Context, change RetentionChange) error {
	type setting struct {
		name  string
		value uint64
	}
	var changed []setting
	if age := change.Age; age != nil {
		if *age != 0 && *age < minRetentionAge {
			return event.Errorf(event.CodeInvalid, "retention age %v: must be at least %v, or 0 for no limit", *age, minRetentionAge)
		}
		changed = append(changed, setting{core.SettingRetentionAge, uint64(*age)})
	}
	if change.Bytes != nil {
		changed = append(changed, setting{core.SettingRetentionBytes, *change.Bytes})
	}
	if change.Events != nil {
		changed = append(changed, setting{core.SettingRetentionEvents, *change.Events})
	}
	for _, s := range changed {
		if most := core.MostOf(s.name); s.value > most {
			return event.Errorf(event.CodeInvalid, "%s is %d, must be at most %d", s.name, s.value, most)
		}
	}
	for _, s := range changed {
		err := n.writes.execute(ctx, func(waiter uint64) []byte { return core.SettingCommit(s.name, s.value, waiter) })
		if err != nil {
			return err
		}
	}
	return nil
}

// SetRule sets a rule of retention, or unsets it with the age 0. Events that a rule has ended
// stay gone. To repeat it is safe.
func (n *Node) SetRule(ctx context.Context, r core.Rule) error {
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
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.SetRuleCommit(r, waiter) })
}

// PurgeStream purges the events of a stream before a revision: on every node no
// read returns them any more, and their space is freed when retention passes
// them, or by Erase. The stream's revisions go on. To repeat a purge is safe. It is refused if a
// state machine still needs one of the events, see PurgeChecker.
func (n *Node) PurgeStream(ctx context.Context, stream string, before event.Revision) error {
	if err := event.CheckStream("stream", stream); err != nil {
		return err
	}
	if stream == event.AuditStream || stream == event.TypesStream {
		return event.Errorf(event.CodeInvalid, "stream %q cannot be purged: it records the changes of the cluster", stream)
	}
	if before == 0 {
		return event.Errorf(event.CodeInvalid, "purge before revision 0: revisions begin at 1")
	}
	if err := n.reads.Await(ctx, true, 0); err != nil { // the caller may know more than this node
		return err
	}
	through, err := n.purgedBefore(stream, before)
	if err != nil || through == 0 {
		return err
	}
	if err := n.purgeDependents(ctx, stream, through); err != nil {
		return err
	}
	return n.writes.execute(ctx, func(waiter uint64) []byte { return core.PurgeCommit(stream, before, through, waiter) })
}

// purgedBefore returns the position of the last event of a stream before a
// revision, 0 if all of these are gone already.
func (n *Node) purgedBefore(stream string, before event.Revision) (event.Position, error) {
	v := n.View()
	defer v.Close()
	head, err := v.Stream(stream)
	switch {
	case err != nil:
		return 0, err
	case before > head.Revision+1:
		return 0, event.Errorf(event.CodeInvalid, "purge stream %q before revision %d: its last revision is %d", stream, before, head.Revision)
	case before == 1:
		return 0, nil
	}
	if err := n.cfg.Machines.CheckPurge(v, stream, before); err != nil {
		return 0, err
	}
	return v.Journal().Find(stream, before-1, head.Position)
}

// Erase removes purged and expired events from the disks of all nodes. It also removes the state's
// remains of deleted keys, runs and dead letters. Each node works in the background. A member has
// finished when its Pulse reports the returned position, or a later position.
func (n *Node) Erase(ctx context.Context) (event.Position, error) {
	id, err := uuid.NewV7()
	if err != nil {
		return 0, err
	}
	if n.core.Load().FeatureLevel() < core.ErasesSince {
		return 0, event.Errorf(event.CodeUnavailable, "some nodes run a version that cannot erase events; upgrade all nodes first")
	}
	err = n.writes.execute(ctx, func(waiter uint64) []byte { return core.EraseCommit(id.String(), waiter) })
	if err != nil {
		return 0, err
	}
	if err := n.reads.Await(ctx, true, 0); err != nil { // another node may have executed it
		return 0, err
	}
	v := n.View()
	defer v.Close()
	erasure, err := v.Erasure()
	return erasure.Position, err
}
