package connector

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/router/links"
)

const (
	greetEvery = 5 * time.Second
	// contactWithin is the timeout for the handshake before copying starts. greetWithin is the timeout for the later
	// status messages (greetings), which compete with batches for bandwidth.
	contactWithin = 30 * time.Second
	greetWithin   = 2 * time.Minute
	// If one direction of a link breaks after it has run for steadyAfter, only that direction is restarted.
	steadyAfter = 20 * time.Second
	provenAfter = time.Second // how long a connection must last, after a failure, to count as working
	// The delay between two connection attempts doubles from firstRetry up to lastRetry.
	firstRetry = 50 * time.Millisecond
	lastRetry  = 2 * time.Second
)

var (
	// errRevised stops a running link because its stored definition has changed or was deleted.
	errRevised = errors.New("the link has changed")
	errSelf    = event.Errorf(event.CodeInvalid, "the address is this cluster's, or that of a restored copy of it; give the link another cluster's address")
)

// dialedLink runs a link for which this cluster opens the connections. It is replaced when the link's definition
// changes.
type dialedLink struct {
	*Connector
	link  *links.Link // a copy of the stored link; its positions are not kept up to date
	line  *line
	state *state
	// This flag is true if the last connection failed after the handshake. The next connection then counts as connected
	// only after provenAfter. Otherwise each retry would clear the alarm of a persistent fault.
	copied bool
	// This is how far the other cluster's clock was behind at the last handshake, including the network delay.
	behind time.Duration
}

// runLink runs a link until ctx ends.
func (c *Connector) runLink(ctx context.Context, l *links.Link) {
	s := &dialedLink{Connector: c, link: l, line: c.dial(l), state: c.stateOf(l)}
	s.line.copies = true
	defer s.line.close()
	if restored := l.Epoch != c.cfg.Node.Epoch(); restored || l.Paused {
		s.state.enter(statePaused, nil, l.Revision)
		for !restored && len(l.Peer) > 0 {
			// Tell the other cluster about the pause, so that it raises no alarm.
			if _, err := s.greet(ctx); err == nil || timing.Sleep(ctx, greetEvery) != nil {
				break
			}
		}
		return
	}
	s.state.begin()
	pauses := timing.Backoff{First: firstRetry, Max: lastRetry}
	for {
		at, began := s.line.at.Load(), time.Now()
		err := s.contact(ctx)
		if ctx.Err() != nil || errors.Is(err, errRevised) {
			return
		}
		s.state.fail(err, s.line.addressAt(at), l.Revision)
		s.line.nextAddress(at)
		s.line.close()
		if time.Since(began) > greetEvery {
			pauses.Reset()
		}
		if timing.Sleep(ctx, timing.Jitter(pauses.Next())) != nil {
			return
		}
	}
}

// contact performs the handshake with the other cluster, and then copies events until something fails.
func (s *dialedLink) contact(ctx context.Context) error {
	doubted := s.copied
	s.copied = false
	within, cancel := context.WithTimeout(ctx, contactWithin)
	err := s.join(within)
	cancel()
	if err != nil {
		return err
	}
	if !doubted {
		s.state.enter(stateConnected, nil, s.link.Revision)
	}
	s.copied = true
	ctx, end := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	running.Go(func() { end(s.copyWithRestarts(ctx, s.send)) })
	running.Go(func() { end(s.copyWithRestarts(ctx, s.receive)) })
	running.Go(func() { end(s.report(ctx)) })
	running.Wait()
	end(nil)
	return context.Cause(ctx)
}

// copyWithRestarts copies a link's events in one direction, and restarts the HTTP stream if it breaks. Proxies close a
// stream that is idle for a minute. That must not interrupt the other direction, which may need longer than a minute
// for one event.
func (s *dialedLink) copyWithRestarts(ctx context.Context, direction func(context.Context) error) error {
	for {
		began := time.Now()
		err := direction(ctx)
		if ctx.Err() != nil || event.CodeOf(err) != event.CodeUnavailable || time.Since(began) < steadyAfter {
			return err
		}
		// Check that the other cluster's journal has not been replaced meanwhile.
		if _, err := s.greet(ctx); err != nil {
			return err
		}
	}
}

// current returns the stored link, and the list of this cluster's epochs. It returns errRevised if the link has
// changed.
func (s *dialedLink) current() (*links.Link, origin.Lineage, error) {
	v := s.cfg.Node.View()
	defer v.Close()
	l, err := links.Get(v, s.link.Name)
	if event.CodeOf(err) == event.CodeNotFound || err == nil && l.Revision != s.link.Revision {
		return nil, nil, errRevised
	}
	if err != nil {
		return nil, nil, err
	}
	own, err := v.Lineage()
	return l, own, err
}

// join performs a link's handshake. It makes sure that both clusters have stored the link with their current epochs. If
// it changes the link in this cluster, it returns errRevised, and the link starts again.
func (s *dialedLink) join(ctx context.Context) error {
	l, own, err := s.current()
	if err != nil {
		return err
	}
	found, err := s.line.greet(ctx, &edriv1.LinkGreeting{Lineage: own.Append(nil), Link: &edriv1.Link{Config: &edriv1.LinkConfig{As: l.Config.As}}})
	if err != nil {
		return err
	}
	s.behind = time.Duration(s.cfg.Node.Now() - found.Now)
	if err := s.line.checkPeerLevel(ctx); err != nil {
		return err
	}
	peer, err := parseLineage(found.Lineage)
	if err != nil {
		return err
	}
	g, err := s.greeting(l, own)
	if err != nil {
		return err
	}
	if err := s.checkCluster(l, peer.Cluster()); err != nil {
		return err
	}
	if err := prepareJoin(g, l, own, peer, found); err != nil {
		return err
	}
	if len(l.Peer) == 0 {
		release, err := s.claim(peer.Cluster(), l)
		if err != nil {
			return err
		}
		defer release()
	}
	welcome, err := s.line.greet(ctx, g)
	if err != nil {
		return err
	}
	if !g.Join {
		return s.checkJournals(l, welcome)
	}
	if err := links.CheckName(welcome.Name); err != nil {
		return err
	}
	err = s.propose(ctx, &links.Join{
		Name: l.Name, Revision: l.Revision, Peer: peer, PeerName: welcome.Name,
		Cursor: event.Position(welcome.Held), Held: event.Position(welcome.Cursor),
	})
	if err != nil {
		return err
	}
	return errRevised
}

// prepareJoin decides whether a link may continue with the cluster that was found at its address. If so, it fills in
// the handshake message with the position at which copying starts.
func prepareJoin(g *edriv1.LinkGreeting, l *links.Link, own, peer origin.Lineage, found *edriv1.LinkWelcome) error {
	epoch := peer.Current()
	g.Epoch = epoch[:]
	restored := epoch != l.Peer.Current()
	switch {
	case peer.Cluster() == own.Cluster():
		return errSelf
	case len(l.Peer) == 0:
		g.Join, g.Start, g.From = true, uint64(l.Start), new(edriv1.Start)
		return proto.Unmarshal([]byte(l.From), g.From)
	case restored && !l.Resumed && !found.Resumed:
		return event.Errorf(event.CodeEpochChanged, "the other side was restored; to go on from the last position that both sides share, run '%s'", shell.Edri("links resume", l.Name))
	case found.Name == "" && !l.Resumed:
		return event.Errorf(event.CodeNotFound, "the other side has removed the link; run '%s' to send its backlog, or remove it here too, which drops the backlog", shell.Edri("links resume", l.Name))
	}
	g.Join = restored || l.Resumed
	g.Cursor = proto.Uint64(uint64(min(l.Cursor, l.Peer.Shared(peer))))
	g.Start = uint64(l.Held)
	if restored {
		// The other cluster may have been restored from a backup that is older than the link. It then has none of the
		// copied events, so copying must start from the link's beginning.
		g.Start = uint64(l.Start)
	}
	return nil
}

// claim keeps two new links from connecting to the same cluster at once. Call the returned function after the
// handshake.
func (c *Connector) claim(cluster event.Epoch, l *links.Link) (release func(), err error) {
	if _, taken := c.joining.LoadOrStore(cluster, l); taken {
		return nil, event.Errorf(event.CodeUnavailable, "another link is joining the same cluster")
	}
	release = func() { c.joining.Delete(cluster) }
	v := c.cfg.Node.View()
	defer v.Close()
	first, err := links.With(v, cluster)
	if first != nil {
		err = links.ErrSecond(first)
	}
	if err != nil {
		release()
		return nil, err
	}
	return release, nil
}

func parseLineage(encoded []byte) (origin.Lineage, error) {
	const maxBytes = 32 << 10
	l, err := origin.ParseLineage(encoded[:min(len(encoded), maxBytes)])
	if err != nil || l.Cluster().IsZero() || l.Current().IsZero() || len(encoded) > maxBytes {
		return nil, event.Errorf(event.CodeInvalid, "the list of the cluster's epochs is malformed")
	}
	return l, nil
}

// greeting builds the message that tells the other cluster the link's settings, status and progress. It omits the
// addresses and the names of secrets.
func (s *dialedLink) greeting(l *links.Link, own origin.Lineage) (*edriv1.LinkGreeting, error) {
	v := s.cfg.Node.View()
	defer v.Close()
	status, err := s.describe(v, l)
	if err != nil {
		return nil, err
	}
	c, epoch := status.Config, l.Peer.Current()
	c.To, c.Token, c.Ca, c.Cert, c.Key, status.Actor = nil, "", "", "", "", ""
	g := &edriv1.LinkGreeting{Lineage: own.Append(nil), Id: l.ID, Epoch: epoch[:], Link: status}
	if len(l.Peer) > 0 {
		g.Cursor, g.Stamp = proto.Uint64(uint64(l.Cursor)), l.Stamp
	}
	return g, nil
}

// greet exchanges status messages with the other cluster, in which both say how far they have received. Retention may
// then delete the events that the other cluster has received.
func (s *dialedLink) greet(ctx context.Context) (*edriv1.LinkWelcome, error) {
	l, own, err := s.current()
	if err != nil {
		return nil, err
	}
	g, err := s.greeting(l, own)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, greetWithin)
	defer cancel()
	welcome, err := s.line.greet(ctx, g)
	if err != nil {
		return nil, err
	}
	s.state.received.reaches(event.Position(welcome.End), s.cfg.Node.Now())
	if err := s.checkJournals(l, welcome); err != nil {
		return nil, err
	}
	return welcome, s.hold(ctx, l, event.Position(welcome.Cursor))
}

// checkJournals stops a link if one side has lost events without starting a new epoch. Otherwise the link would
// silently skip that cluster's next events.
func (s *dialedLink) checkJournals(l *links.Link, welcome *edriv1.LinkWelcome) error {
	v := s.cfg.Node.View()
	defer v.Close()
	here, err := wasRolledBack(v, event.Position(welcome.Cursor), welcome.Stamp)
	if err != nil || !here && !welcome.PutBack {
		return err
	}
	side := "the other side"
	if here {
		side = "this cluster"
	}
	return invalid("%s lacks events that the link has copied, as after its data directory was put back; remove the link at both sides, and create it again with --from %s to keep the backlog",
		side, backlogStart(v, l, min(l.Held, event.Position(welcome.Cursor))))
}

// hold commits the position up to which the other cluster has received this cluster's events, so that retention may
// delete them. It does nothing if the link protects no events from retention.
func (c *Connector) hold(ctx context.Context, l *links.Link, held event.Position) error {
	if held == l.Held || l.Pin == 0 {
		return nil
	}
	return c.propose(ctx, &links.Hold{Name: l.Name, Revision: l.Revision, Held: held})
}

func (s *dialedLink) report(ctx context.Context) error {
	if err := timing.Sleep(ctx, provenAfter); err != nil {
		return err
	}
	s.state.enter(stateConnected, nil, s.link.Revision)
	for {
		if err := timing.Sleep(ctx, greetEvery); err != nil {
			return err
		}
		if _, err := s.greet(ctx); err != nil {
			return err
		}
	}
}

func (s *dialedLink) send(ctx context.Context) error {
	l := s.link
	from := &journal{node: s.cfg.Node, watcher: s.watcher, link: l.Name, caller: s.maker(l), peer: l.Peer.Current(), selection: sends(l)}
	return newCopier(from, &remoteDestination{s.line, l.Epoch, s.greet}, s.state.sent).run(ctx)
}

// sends returns the filter for the events that this cluster sends over a link.
func sends(l *links.Link) selection {
	return selection{wantsOf(l.Config.Sends()), l.Config.StreamPrefix, l.Peer.Cluster()}
}

// receive copies events from the other cluster. It restarts whenever the set of wanted types changes.
func (s *dialedLink) receive(ctx context.Context) error {
	l := s.link
	to := &receiver{node: s.cfg.Node, gate: s.gate, link: l.Name, prefix: l.Config.Prefix, caller: s.maker(l), peer: l.Peer.Current()}
	for {
		wants, until := wantsOf(l.Config.Receive), ctx
		end, d := func() {}, new(wanted)
		if len(l.Config.Share) > 0 {
			d = s.demandOf(l.Name)
			var cancel context.CancelFunc
			until, cancel = context.WithCancel(ctx)
			stop := context.AfterFunc(d.changed, cancel)
			end = func() { stop(); cancel() }
			wants = slices.Concat(wants, adjustForClockSkew(d.wants, s.behind))
			if !d.known {
				<-until.Done() // Wait until the wanted types are known, or the link would skip wanted events.
			}
		}
		err := until.Err()
		if err == nil {
			from := &remoteSource{s.line, l.Epoch, s.state.received, selection{wants: wants, streamPrefix: l.Config.StreamPrefix}}
			err = newCopier(demandedSource{from, d}, to, s.state.received).run(until)
		}
		changed := until.Err() != nil && ctx.Err() == nil
		end()
		if !changed {
			return err
		}
	}
}
