package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/archived"
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
)

// internalOps lists the cluster's own operations, indexed by their number minus ops.Lead. Any error other than an
// *event.Error stops the node.
var internalOps = [...]struct {
	name  string
	apply func(*applier, codec.ClusterOp) error
}{
	0:                             {"lead", (*applier).lead},
	ops.Advertise - ops.Lead:      {"advertise", func(c *applier, in codec.ClusterOp) error { return c.members.Advertise(in) }},
	ops.ExpireSessions - ops.Lead: {"expire_sessions", func(c *applier, in codec.ClusterOp) error { return c.sessions.Expire(in.Text) }},
	ops.Setting - ops.Lead:        {"setting", func(c *applier, in codec.ClusterOp) error { return c.set(string(in.Text), in.Value) }},
	ops.Retain - ops.Lead:         {"retain", func(c *applier, in codec.ClusterOp) error { return c.retain(event.Position(in.Value), in.Losses) }},
	ops.Purge - ops.Lead: {"purge", func(c *applier, in codec.ClusterOp) error {
		return c.purge(in.Text, event.Revision(in.Value), event.Position(in.Other), in.Losses)
	}},
	ops.Feature - ops.Lead:     {"feature", func(c *applier, in codec.ClusterOp) error { return c.raiseFeature(in.Value) }},
	ops.BeginChange - ops.Lead: {"begin_change", func(c *applier, in codec.ClusterOp) error { return c.beginChange(in.Text) }},
	ops.EndChange - ops.Lead:   {"end_change", (*applier).endChange},
	ops.Expect - ops.Lead:      {"expect", (*applier).expect},
	ops.DropStreams - ops.Lead: {"drop_streams", func(c *applier, in codec.ClusterOp) error { return c.dropStreams(in.Text) }},
	ops.Erase - ops.Lead:       {"erase", func(c *applier, in codec.ClusterOp) error { return c.erase(in.Text) }},
	ops.SetRule - ops.Lead:     {"set_rule", (*applier).setRule},
	ops.PassRules - ops.Lead:   {"pass_rules", func(c *applier, in codec.ClusterOp) error { return c.passRules(in.Text, in.More, in.Losses) }},
	ops.ArchiveRow - ops.Lead:  {"archive_row", func(c *applier, in codec.ClusterOp) error { return archived.SetRow(c.table(c.tables.Meta), in) }},
	ops.OwnArchive - ops.Lead:  {"own_archive", (*applier).ownArchive},
}

// isInternal reports whether number is an internal operation that this binary knows.
func isInternal(number uint32) bool {
	return number >= ops.Lead && number-ops.Lead < uint32(len(internalOps))
}

// applyInternal executes one of the cluster's own operations.
func (c *applier) applyInternal(o codec.Op) error {
	if !isInternal(o.Number) {
		return fmt.Errorf("%w: unknown operation %d", ErrUndecodable, o.Number)
	}
	row := internalOps[o.Number-ops.Lead]
	in, err := codec.DecodeClusterOp(o.Body)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrUndecodable, row.name, err)
	}
	return row.apply(c, in)
}

func (c *applier) lead(in codec.ClusterOp) error {
	if len(in.Bytes) != len(event.Epoch{}) {
		return fmt.Errorf("%w: lead with an epoch of %d bytes", ErrUndecodable, len(in.Bytes))
	}
	if c.meta.Epoch.IsZero() {
		c.meta.Epoch = event.Epoch(in.Bytes)
	}
	c.meta.Leader = string(in.Text)
	return nil
}

func (c *applier) beginChange(body []byte) error {
	begun, err := c.members.Begin(&c.meta, c.principal, body)
	if begun == nil {
		return err
	}
	return c.auditChange(typeMembersChanging, *begun, nil)
}

func (c *applier) endChange(in codec.ClusterOp) error {
	ended, err := c.members.End(in)
	if ended == nil {
		return err
	}
	return c.auditChange(typeMembersChanged, *ended, in.More)
}

func (c *applier) expect(in codec.ClusterOp) error {
	if err := c.members.Expect(in); err != nil {
		return err
	}
	return c.auditExpectation(in.Text, in.Bytes)
}

func (c *applier) ownArchive(in codec.ClusterOp) error {
	if err := archived.Own(c.table(c.tables.Meta), c.meta.Epoch, in); err != nil {
		return err
	}
	return c.auditOwn(typeArchiveResumed, new(jsonwrite.Object))
}
