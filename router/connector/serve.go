package connector

import (
	"bytes"
	"context"
	"strings"
	"sync"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/pace"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/links"
)

// The methods of this file answer the calls that another cluster makes over a link. They check the caller's
// permissions.

// Greet handles a handshake or status message from another cluster. It creates, confirms or removes the link with that
// cluster. It runs on the leader, and ctx names the caller (consensus.AskedBy).
func (c *Connector) Greet(ctx context.Context, caller consensus.Caller, g *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error) {
	peer, err := parseLineage(g.Lineage)
	if err != nil {
		return nil, err
	}
	if err := c.fresh(ctx); err != nil {
		return nil, err
	}
	o, err := c.answer(caller, g, peer)
	if err == nil && o != nil {
		err = c.propose(ctx, o)
	}
	if err != nil {
		return nil, err
	}
	v := c.cfg.Node.View()
	defer v.Close()
	own, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	welcome := &edriv1.LinkWelcome{Lineage: own.Append(nil), End: uint64(v.Journal().Last()), Now: c.cfg.Node.Now()}
	l, err := links.With(v, peer.Cluster())
	switch {
	case err != nil:
		return nil, err
	case g.Id != 0 && !g.Leave && (l == nil || l.ID != g.Id || l.Peer.Current() != peer.Current()):
		return nil, event.Errorf(event.CodeUnavailable, "the link has just changed")
	case l == nil:
		return welcome, nil
	case g.Id != 0 && !g.Leave:
		c.stateOf(l).hear(g.Link)
	}
	welcome.Name, welcome.Cursor, welcome.Held, welcome.Resumed = l.Name, uint64(l.Cursor), uint64(l.Held), l.Resumed && l.Epoch == v.Epoch
	welcome.Paused, welcome.Stamp = !l.Open(v.Epoch), l.Stamp
	welcome.PutBack, err = wasRolledBack(v, event.Position(g.GetCursor()), g.Stamp)
	return welcome, err
}

// answer checks the other cluster's handshake or status message g. It returns the operation that updates the stored
// link accordingly, or nil if nothing changes.
func (c *Connector) answer(caller consensus.Caller, g *edriv1.LinkGreeting, peer origin.Lineage) (links.Op, error) {
	v := c.cfg.Node.View()
	defer v.Close()
	own, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	l, err := links.With(v, peer.Cluster())
	if err != nil {
		return nil, err
	}
	name, err := nameFor(v, l, caller, g, peer.Cluster())
	if err != nil {
		return nil, err
	}
	if err := needs(caller, links.Right(core.Connect, name)); err != nil {
		return nil, err
	}
	switch err := c.cfg.Node.Paused(); {
	case err != nil || g.Id == 0:
		return nil, err
	case peer.Cluster() == own.Cluster():
		return nil, errSelf
	case !bytes.Equal(g.Epoch, v.Epoch[:]):
		return nil, event.Errorf(event.CodeUnavailable, "this node is of another cluster or epoch than the link expects")
	case l != nil && !l.Accepted:
		return nil, links.ErrSecond(l)
	case g.Leave:
		if l == nil || l.ID != g.Id || l.Peer.Current() != peer.Current() || l.Actor != "" && l.Actor != caller.Principal {
			return nil, nil
		}
		return &links.Control{Name: name, ID: l.ID, Delete: true}, nil
	case l == nil && !g.Join:
		return nil, event.Errorf(event.CodeNotFound, "the link was removed here")
	case l != nil && !g.Join:
		if err := l.Admits(caller.Principal, v.Epoch, peer.Current()); err != nil {
			return nil, err
		}
	}
	join, err := newJoin(v, name, g, peer)
	if err != nil {
		return nil, err
	}
	// The other cluster decides which events it has confirmed, and how long retention must keep the rest. Without a
	// limit, it could fill this cluster's disks.
	if needs(caller, links.Right(core.Define, name)) != nil {
		join.Config.MaxHoldAge = min(join.Config.MaxHoldAge, event.DefaultMaxHoldAge)
		join.Config.MaxHoldBytes = min(join.Config.MaxHoldBytes, event.DefaultMaxHoldBytes)
	}
	switch {
	case g.Join || l.Resumed || l.ID != g.Id || l.Actor != caller.Principal || l.PeerPaused != join.PeerPaused || !bytes.Equal(l.Config.Encode(), join.Config.Encode()):
		age, bytes := join.Config.Hold()
		join.Keep, err = v.Bound(c.cfg.Node.Now(), age, bytes)
		return join, err
	case l.Pin != 0 && l.Held != join.Held:
		return &links.Hold{Name: name, Revision: l.Revision, Held: join.Held}, nil
	}
	return nil, nil
}

// nameFor returns the name of the existing link l. If l is nil, it chooses a name for a new link with the calling
// cluster.
func nameFor(v *core.View, l *links.Link, caller consensus.Caller, g *edriv1.LinkGreeting, cluster event.Epoch) (string, error) {
	if l != nil {
		return l.Name, nil
	}
	const maxBase, idDigits = 55, 8
	name := g.GetLink().GetConfig().GetAs()
	if name == "" {
		if _, name, _ = strings.Cut(caller.Principal, "/"); links.CheckName(name) != nil {
			name = "site"
		}
	}
	if err := links.CheckName(name); err != nil {
		return "", err
	}
	switch _, err := links.Get(v, name); {
	case event.CodeOf(err) == event.CodeNotFound:
		return name, nil
	case err != nil:
		return "", err
	}
	id := cluster.String() // Use the end of the id, which is random. Its beginning is a timestamp.
	return name[:min(len(name), maxBase)] + "-" + id[len(id)-idDigits:], nil
}

// newJoin returns the operation that creates or updates this cluster's link from the other cluster's handshake message.
func newJoin(v *core.View, name string, g *edriv1.LinkGreeting, peer origin.Lineage) (*links.Join, error) {
	config, err := configOf(g.GetLink().GetConfig())
	if err != nil {
		return nil, err
	}
	config.To, config.Token, config.CA, config.Cert, config.Key = nil, "", "", "", ""
	config.Send, config.Receive, config.Ask, config.Answer = config.Receive, config.Send, config.Answer, config.Ask
	if err := checkShared(&config); err != nil {
		return nil, err
	}
	if err := links.CheckName(g.Link.Name); err != nil {
		return nil, err
	}
	o := &links.Join{
		Name: name, ID: g.Id, Accepted: true, Peer: peer, PeerName: g.Link.Name, Config: config, Resume: g.Join, Fresh: g.Cursor == nil,
		Cursor: event.Position(g.Start), Held: min(event.Position(g.GetCursor()), v.Journal().Last()), PeerPaused: g.Link.State == statePaused,
	}
	if o.Fresh {
		o.Ruled = v.Journal().Ruled()
		o.Held, err = positionBefore(v, g.From)
	}
	return o, err
}

// accepted returns the named link, and the epoch of the calling cluster. It fails unless the caller may connect, and
// the link is one that the other cluster dials.
func (c *Connector) accepted(caller consensus.Caller, name string, epoch []byte) (*links.Link, event.Epoch, error) {
	var peer event.Epoch
	copy(peer[:], epoch)
	if err := needs(caller, links.Right(core.Connect, name)); err != nil {
		return nil, peer, err
	}
	l, err := c.row(name)
	if err == nil && !l.Accepted {
		err = invalid("this side dials link %q", name)
	}
	return l, peer, err
}

// Pull passes each batch of events for the calling cluster to the send callback, until ctx ends or something fails.
func (c *Connector) Pull(ctx context.Context, caller consensus.Caller, r *edriv1.LinkPull, send func(*edriv1.LinkBatch) error) error {
	if len(r.Wants) > maxWants {
		return event.TooLarge("wanted patterns", int64(len(r.Wants)), maxWants)
	}
	if err := c.fresh(ctx); err != nil {
		return err
	}
	l, peer, err := c.accepted(caller, r.Name, r.Epoch)
	if err != nil {
		return err
	}
	j := &journal{node: c.cfg.Node, watcher: c.watcher, link: l.Name, caller: caller, peer: peer}
	j.streamPrefix, j.destination = l.Config.StreamPrefix, l.Peer.Cluster()
	for _, w := range r.Wants {
		if err := checkPattern(w.Pattern); err != nil {
			return err
		}
		j.wants = append(j.wants, want{w.Pattern, w.Since})
	}
	var checking sync.WaitGroup
	defer checking.Wait()
	ctx, end := context.WithCancelCause(ctx)
	checking.Go(func() { end(c.whileFresh(ctx)) })
	rate := pace.New(ctx, l.Config.Rate, nil)
	end(j.read(ctx, min(event.Position(r.After), event.FirstUnrecorded), func(b *batch) error {
		m := b.message(l.Config.Rate > 0)
		if err := rate.Wait(b.sent); err != nil {
			return err
		}
		return send(m)
	}))
	return context.Cause(ctx)
}

// whileFresh blocks until this node is cut off from its cluster, or ctx ends. Such a node gets no new events. Behind a
// load balancer the other cluster would not notice, since other nodes answer its status messages.
func (c *Connector) whileFresh(ctx context.Context) error {
	for timing.Sleep(ctx, contactWithin) == nil {
		within, cancel := context.WithTimeout(ctx, contactWithin)
		err := c.fresh(within)
		cancel()
		if err != nil && ctx.Err() == nil {
			return event.Errorf(event.CodeUnavailable, "this node is cut off from its cluster")
		}
	}
	return ctx.Err()
}

// Push commits a batch of events from the calling cluster, after the batches of earlier calls. It runs the done
// callback once with the outcome. The callback must not block.
func (c *Connector) Push(ctx context.Context, caller consensus.Caller, name string, epoch []byte, m *edriv1.LinkBatch, done func(error)) {
	l, peer, err := c.accepted(caller, name, epoch)
	if err != nil {
		done(err)
		return
	}
	b, err := parseBatch(m)
	if err != nil {
		done(err)
		return
	}
	(&receiver{node: c.cfg.Node, gate: c.gate, link: l.Name, prefix: l.Config.Prefix, caller: caller, peer: peer}).submit(ctx, b, done)
}
