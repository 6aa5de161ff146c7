package connector

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/router/links"
)

// The methods in this file implement the operators' procedures of edri.v1.Links. They run on the leader, and ctx
// identifies the caller (consensus.AskedBy). Each method that has a caller parameter checks that caller's permissions.

const (
	// settleWithin is how long a call that changes a link waits for the link to reconnect.
	settleWithin = 5 * time.Second
	settleLook   = 5 * time.Millisecond
	// leaveWithin is how long this cluster tries to tell the other cluster that their link was deleted.
	leaveWithin = 2 * time.Second
)

// Create creates a link, and waits briefly for its first connection to the other cluster.
func (c *Connector) Create(ctx context.Context, caller consensus.Caller, r *edriv1.CreateLinkRequest) (*edriv1.Link, error) {
	if err := c.fresh(ctx); err != nil {
		return nil, err
	}
	set, err := c.newSet(caller, r.Name, r.Config)
	if err != nil {
		return nil, err
	}
	set.Create, set.Update = true, r.Ensure
	if err := c.begin(set, r.From); err != nil {
		return nil, err
	}
	if err := c.propose(ctx, set); err != nil {
		return nil, err
	}
	l, why := c.settle(ctx, r.Name)
	if l != nil && len(l.Peer) == 0 && !r.Ensure && (event.CodeOf(why) == event.CodeExists || errors.Is(why, errSelf)) {
		if c.propose(ctx, &links.Control{Name: l.Name, ID: l.ID, Delete: true}) == nil {
			return nil, why
		}
	}
	return c.changed(r.Name)
}

// newSet validates a link's settings and the caller's permissions. It returns the operation that stores the link.
func (c *Connector) newSet(caller consensus.Caller, name string, m *edriv1.LinkConfig) (*links.Set, error) {
	if err := needs(caller, links.Right(core.Define, name)); err != nil {
		return nil, err
	}
	if err := links.CheckName(name); err != nil {
		return nil, err
	}
	config, err := configOf(m)
	if err != nil {
		return nil, err
	}
	if err := checkDialled(&config); err != nil {
		return nil, err
	}
	return &links.Set{Name: name, Config: config}, needs(caller, RightsToDefine(name, &config)...)
}

// begin sets the positions at which a new link starts to copy.
func (c *Connector) begin(set *links.Set, from *edriv1.Start) error {
	sends, receives := len(set.Config.Sends()) > 0, len(set.Config.Receive)+len(set.Config.Share) > 0
	own, other := from, from
	switch {
	case from.GetTime() > c.cfg.Node.Now()+int64(consensus.MaxClockSkew):
		return invalid("from: the time is in the future; to copy only new events, begin now")
	case from.GetPosition() != 0 && sends && receives:
		return invalid("from: a position belongs to one journal, and the link copies both ways; give a time")
	case !sends:
		own = nil
	case !receives:
		other = nil
	}
	encoded, err := proto.Marshal(other)
	if err != nil {
		return err
	}
	v := c.cfg.Node.View()
	defer v.Close()
	set.From, set.Ruled = string(encoded), v.Journal().Ruled()
	set.Start, err = positionBefore(v, own)
	return err
}

// positionBefore returns the position after which a new link starts to copy. If no start is given, the link copies only
// future events.
func positionBefore(v *core.View, start *edriv1.Start) (event.Position, error) {
	journal := v.Journal()
	switch position := event.Position(start.GetPosition()); {
	case start.GetFirst():
		return journal.First() - 1, nil
	case position > journal.Last()+1:
		return 0, invalid("from: position %d is beyond the journal's end, %d", position, journal.Last())
	case position != 0:
		return position - 1, nil
	case start.GetTime() != 0:
		first, err := journal.Since(start.GetTime())
		return first - 1, err
	}
	return journal.Last(), nil
}

// Update changes the settings of a link. From then on, the link acts with the caller's permissions.
func (c *Connector) Update(ctx context.Context, caller consensus.Caller, r *edriv1.UpdateLinkRequest) (*edriv1.Link, error) {
	if err := c.fresh(ctx); err != nil {
		return nil, err
	}
	if err := needs(caller, links.Right(core.Define, r.Name)); err != nil {
		return nil, err
	}
	old, err := c.status(r.Name)
	if err != nil {
		return nil, err
	}
	if old.Accepted {
		return nil, invalid("the other side dials link %q; change it there", r.Name)
	}
	config := r.Config
	if len(r.Fields) > 0 {
		if config, err = merge(old.Config, r.Config, r.Fields); err != nil {
			return nil, err
		}
	}
	set, err := c.newSet(caller, r.Name, config)
	if err != nil {
		return nil, err
	}
	set.Update = true
	return c.change(ctx, r.Name, set)
}

// merge applies a partial update to a link's config. It copies only the listed fields.
func merge(config, changes *edriv1.LinkConfig, fields []string) (*edriv1.LinkConfig, error) {
	to, from := config.ProtoReflect(), changes.ProtoReflect()
	for _, name := range fields {
		switch field := to.Descriptor().Fields().ByName(protoreflect.Name(name)); {
		case field == nil:
			return nil, invalid("fields: a link has no setting %.80q", name)
		case from.Has(field):
			to.Set(field, from.Get(field))
		default:
			to.Clear(field)
		}
	}
	return config, nil
}

// Get returns the settings and the status of the named link.
func (c *Connector) Get(ctx context.Context, name string) (*edriv1.Link, error) {
	if err := c.fresh(ctx); err != nil {
		return nil, err
	}
	return c.status(name)
}

// List returns the links that the caller may read.
func (c *Connector) List(ctx context.Context, caller consensus.Caller) (*edriv1.ListLinksResponse, error) {
	if err := c.fresh(ctx); err != nil {
		return nil, err
	}
	return c.list(func(name string) bool { return needs(caller, links.Right(core.Read, name)) != nil })
}

// Pause stops a link.
func (c *Connector) Pause(ctx context.Context, name, note string) (*edriv1.Link, error) {
	if err := event.CheckText("note", note, maxNoteBytes); err != nil {
		return nil, err
	}
	return c.change(ctx, name, &links.Control{Name: name, Pause: true, Note: note})
}

// Resume restarts a link that an operator or a restore has paused.
func (c *Connector) Resume(ctx context.Context, name string) (*edriv1.Link, error) {
	return c.change(ctx, name, &links.Control{Name: name, Resume: true})
}

// Skip makes a link skip the event at a position, which the destination cluster refuses. If the position is 0, the link
// skips whichever event is refused.
func (c *Connector) Skip(ctx context.Context, name string, position uint64) (*edriv1.Link, error) {
	if err := c.fresh(ctx); err != nil {
		return nil, err
	}
	l, err := c.row(name)
	if err != nil {
		return nil, err
	}
	if l.Accepted {
		return nil, invalid("the other side dials link %q; skip the event there", name)
	}
	s := c.stateOf(l)
	for _, f := range []*flow{s.sent, s.received} {
		if r, _ := f.refusal(); r != nil && (position == 0 || position == r.Position) {
			if err := f.skip(ctx, r.Position); err != nil {
				return nil, err
			}
			if err := c.auditSkip(ctx, name); err != nil {
				return nil, event.Errorf(event.CodeOutcomeUnknown, "the event was skipped, but its audit event may be missing: %v", err)
			}
			return c.changed(name)
		}
	}
	if position != 0 {
		return nil, errNotRefused(position)
	}
	return nil, event.Errorf(event.CodeCheckFailed, "link %q does not stand at a refused event", name)
}

// auditSkip writes an audit event that says who has skipped an event. The link commits the skip itself separately, in
// the destination cluster.
func (c *Connector) auditSkip(ctx context.Context, name string) error {
	return c.propose(ctx, &links.Control{Name: name, Skipped: true})
}

// Delete removes a link. If this cluster opens the link's connections, Delete tries to remove the link in the other
// cluster too.
func (c *Connector) Delete(ctx context.Context, caller consensus.Caller, name string) error {
	if err := c.fresh(ctx); err != nil {
		return err
	}
	if err := needs(caller, links.Right(core.Define, name)); err != nil {
		return err
	}
	l, err := c.row(name)
	if err != nil {
		return err
	}
	if err := c.propose(ctx, &links.Control{Name: name, ID: l.ID, Delete: true}); err != nil {
		return err
	}
	if !l.Accepted && len(l.Peer) > 0 && l.Epoch == c.cfg.Node.Epoch() {
		c.leave(ctx, l)
	}
	return nil
}

func (c *Connector) leave(ctx context.Context, l *links.Link) {
	v := c.cfg.Node.View()
	own, err := v.Lineage()
	v.Close()
	ctx, cancel := context.WithTimeout(ctx, leaveWithin)
	defer cancel()
	line, epoch := c.dial(l), l.Peer.Current()
	defer line.close()
	for range l.Config.To {
		if _, err = line.greet(ctx, &edriv1.LinkGreeting{Lineage: own.Append(nil), Id: l.ID, Epoch: epoch[:], Leave: true}); err == nil {
			return
		}
	}
	c.cfg.Logger.Warn("the other side still has the deleted link; remove it there", "link", l.Name, "name_there", l.PeerName, "error", err)
}

// fresh waits until the node has applied all acknowledged writes.
func (c *Connector) fresh(ctx context.Context) error { return c.cfg.Node.Await(ctx, true, 0) }

func (c *Connector) row(name string) (*links.Link, error) {
	v := c.cfg.Node.View()
	defer v.Close()
	return links.Get(v, name)
}

func (c *Connector) status(name string) (*edriv1.Link, error) {
	v := c.cfg.Node.View()
	defer v.Close()
	l, err := links.Get(v, name)
	if err != nil {
		return nil, err
	}
	return c.describe(v, l)
}

// change commits an operation, waits briefly for the link to use it, and returns the link's status.
func (c *Connector) change(ctx context.Context, name string, o links.Op) (*edriv1.Link, error) {
	if err := c.propose(ctx, o); err != nil {
		return nil, err
	}
	_, _ = c.settle(ctx, name) // the returned status includes any connection error
	return c.changed(name)
}

// changed returns a link's status after a committed change. Its error says that the change took effect.
func (c *Connector) changed(name string) (*edriv1.Link, error) {
	m, err := c.status(name)
	if err != nil {
		return nil, event.Errorf(event.CodeOutcomeUnknown, "the change took effect, but the link cannot be read: %v", err)
	}
	return m, nil
}

// settle waits a few seconds after a change, until the link is connected, is paused or has failed. It returns the link,
// with an error if the link has failed. Both results are nil if the wait times out.
func (c *Connector) settle(ctx context.Context, name string) (*links.Link, error) {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	for {
		l, err := c.row(name)
		if err != nil || l.Accepted || c.cfg.Node.Paused() != nil {
			return nil, nil
		}
		s := c.stateOf(l)
		s.mu.Lock()
		settled, why := s.settled == l.Revision, s.err
		s.mu.Unlock()
		if settled && (why != nil || c.hasSubscribed(l)) {
			return l, why
		}
		if timing.Sleep(ctx, settleLook) != nil {
			return nil, nil
		}
	}
}
