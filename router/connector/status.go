package connector

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/router/links"
)

// These are the states in a link's status. A link that is down keeps trying to connect. A stopped link needs an
// operator.
const (
	stateConnecting = "connecting"
	stateConnected  = "connected"
	stateDown       = "down"
	stateStopped    = "stopped"
	statePaused     = "paused"
)

const (
	alarmKind = "link "
	// silentAfter is how long a cluster waits for a status message from the cluster that dials a link. It then
	// considers the link down.
	silentAfter = 3 * greetEvery
	// These are the delays before a link raises an alarm. If the link is down, the cluster that opens the connections
	// waits for alarmDown, and the other cluster for alarmSilent. alarmStalled applies if events wait but none is
	// copied.
	alarmDown    = 15 * time.Second
	alarmSilent  = time.Minute
	alarmStalled = time.Minute
	// These limit how many positions are searched for the oldest unsent event, to report a link's lag. The cluster that
	// accepts the connections has the lower limit, because it may have many links.
	lookDialled  = 2 * movePositions
	lookAccepted = 10_000
)

// state is the part of a link's status that exists only in the leader's memory.
type state struct {
	id             uint64
	sent, received *flow

	mu      sync.Mutex
	name    string
	since   time.Time
	err     error
	stalls  bool   // true if the link was stalled when it was last connected
	settled uint64 // the links.Link.Revision to which this status applies
	// The remaining fields are used only if the other cluster opens the link's connections.
	heard        time.Time
	report       *edriv1.Link
	lastHealthy  time.Time // when the other side last reported no problem, or reconnected
	paused       bool      // true if the link was paused at the last check
	pauseChanged time.Time // when the link was last paused or resumed
}

func (c *Connector) stateOf(l *links.Link) *state {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.states[l.Name]
	if s == nil || s.id != l.ID {
		s = &state{id: l.ID, sent: newFlow(), received: newFlow(), name: stateConnecting, since: time.Now()}
		c.states[l.Name] = s
	}
	return s
}

// forgetDeleted drops the states of deleted links. It reads the links under the lock, so that it
// cannot miss a link whose state is new.
func (c *Connector) forgetDeleted() ([]*links.Link, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	list, err := c.all()
	maps.DeleteFunc(c.states, func(name string, _ *state) bool {
		_, there := slices.BinarySearchFunc(list, name, func(l *links.Link, name string) int { return cmp.Compare(l.Name, name) })
		return !there
	})
	return list, err
}

// begin changes the status of a paused link to "connecting".
func (s *state) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.name == statePaused {
		s.name, s.since = stateConnecting, time.Now()
	}
}

func (s *state) enter(name string, err error, revision uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if failed := s.err != nil && err != nil; name != s.name && !failed {
		s.since = time.Now()
	}
	s.name, s.err, s.settled = name, err, revision
}

// fail records why the connection to an address has ended.
func (s *state) fail(err error, address string, revision uint64) {
	switch event.CodeOf(err) {
	case event.CodeDenied, event.CodeUnauthenticated, event.CodeExists, event.CodeEpochChanged, event.CodeNotFound, event.CodeInvalid:
		s.enter(stateStopped, err, revision)
	default:
		s.enter(stateDown, event.Errorf(event.CodeUnavailable, "%s: %s", address, messageOf(err)), revision)
	}
}

func messageOf(err error) string {
	if e := event.AsError(err); e.Code != event.CodeInternal {
		return printable(e.Message)
	}
	return printable(err.Error())
}

// hear records the status that the other cluster has sent for the link, and when it arrived.
func (s *state) hear(report *edriv1.Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.heard) > silentAfter {
		s.since = time.Now()
	}
	if report.GetReason() == "" || time.Since(s.heard) > silentAfter {
		s.lastHealthy = time.Now()
	}
	s.heard = time.Now()
	s.report = &edriv1.Link{Since: report.GetSince(), Sent: heardFlow(report.GetSent()), Received: heardFlow(report.GetReceived())}
	s.report.Reason = printable(report.GetReason())
}

// heardFlow copies the other cluster's status report for one direction of a link. It truncates and sanitizes the
// strings.
func heardFlow(reported *edriv1.LinkFlow) *edriv1.LinkFlow {
	f := copyOf(reported)
	if r := f.Refused; r != nil {
		r.Source, r.Id, r.Type, r.Reason = printable(r.Source), printable(r.Id), printable(r.Type), printable(r.Reason)
	}
	return f
}

// condition is a link's state as operators see it.
type condition struct {
	state  string
	since  time.Time
	reason string
	alarms bool
	// This is the status that the other cluster last sent. It is set only if that cluster opens the link's connections,
	// and has called recently.
	report *edriv1.Link
}

func (c *Connector) conditionOf(l *links.Link) condition {
	s := c.stateOf(l)
	sent, sentAt := s.sent.refusal()
	received, receivedAt := s.received.refusal()
	now := c.cfg.Node.Now()
	stalled := max(s.sent.stalled(now), s.received.stalled(now))
	s.mu.Lock()
	defer s.mu.Unlock()
	k := condition{state: s.name, since: s.since}
	switch {
	case l.Epoch != c.cfg.Node.Epoch() && !l.Paused:
		k.state, k.alarms = statePaused, true
		k.reason = fmt.Sprintf("this cluster was restored; unless it is a copy and the original still runs, run '%s'", shell.Edri("links resume", l.Name))
	case l.Paused:
		k.state, k.reason = statePaused, l.Note
	case l.PeerPaused:
		k.state, k.reason = statePaused, "the other side has paused it"
	case l.Accepted && time.Since(s.heard) <= silentAfter:
		k.state, k.report = stateConnected, s.report
		if s.heard.Sub(s.lastHealthy) > alarmDown {
			k.alarms, k.reason = true, "the other side says: "+s.report.Reason
		}
		k.refused(s.report.GetReceived().GetRefused(), s.report.GetSent().GetRefused(), "at the other side")
		if k.state == stateStopped {
			k.since = time.Unix(0, s.report.Since)
		}
	case l.Accepted && time.Since(s.since) > silentAfter:
		k.state, k.reason = stateDown, "the other side does not call"
		if !s.heard.IsZero() {
			k.since = s.heard
		}
		k.alarms = time.Since(k.since) > alarmSilent
	case s.err != nil:
		k.reason, k.alarms = messageOf(s.err), s.name == stateStopped || time.Since(s.since) > alarmDown || s.stalls
	case s.name == stateConnecting:
		k.alarms, k.reason = !l.Accepted && time.Since(s.since) > alarmDown, "the other side has not answered yet"
	case s.name == stateConnected:
		s.stalls = stalled > 0
		if s.stalls {
			k.alarms, k.reason = true, fmt.Sprintf("events wait, and none has arrived for %v", stalled.Round(time.Minute))
		}
		k.since = slices.MaxFunc([]time.Time{k.since, sentAt, receivedAt}, time.Time.Compare)
		k.refused(sent, received, "with '"+shell.Edri("links skip", l.Name).String()+"'")
	}
	if l.Accepted {
		s.datePauseLocked(&k)
	}
	return k
}

// datePauseLocked records when a link was paused or resumed. It is needed if the other cluster opens the link's
// connections, because no goroutine in this cluster then watches the link.
func (s *state) datePauseLocked(k *condition) {
	if paused := k.state == statePaused; paused != s.paused {
		s.paused, s.pauseChanged = paused, time.Now()
	}
	if s.paused || k.since.Before(s.pauseChanged) {
		k.since = s.pauseChanged
	}
}

// refused shows the link as stopped if either cluster refuses to store a copied event.
func (k *condition) refused(sent, received *edriv1.LinkRefusal, how string) {
	r, who := sent, "the other side"
	if r == nil {
		r, who = received, "this cluster"
	}
	if r != nil {
		k.state, k.alarms = stateStopped, true
		k.reason = fmt.Sprintf("%s refuses the event with source %q and id %q, position %d at its sender: %s; remove the cause, or skip the event %s",
			who, r.Source, r.Id, r.Position, r.Reason, how)
	}
}

func (c *Connector) alarm(list []*links.Link) {
	var subjects []string
	for _, l := range list {
		if l.Conflicts > 0 {
			subject := alarmKind + l.Name + " conflicts" // The subject is unique, because link names have no spaces.
			subjects = append(subjects, subject)
			text := fmt.Sprintf("link %[1]s has skipped %[2]s whose source and id another event has here; "+
				"see the stream links/%[1]s, give each site its own sources, then pause and resume the link to end this alarm",
				l.Name, plural.Count(l.Conflicts, "copy", "copies"))
			core.AlarmAbout(core.Links, l.Name, text).Raise(c.cfg.Node, subject)
		}
		if k := c.conditionOf(l); k.alarms {
			subjects = append(subjects, alarmKind+l.Name)
			state := k.state
			if state == stateConnected {
				state = "stalled"
			}
			what := fmt.Sprintf("link %s is %s", l.Name, state)
			core.PrivateAlarm{Text: what + ": " + k.reason, Public: what, Object: core.Links, Name: l.Name}.Raise(c.cfg.Node, alarmKind+l.Name)
		}
	}
	c.cfg.Node.ClearAlarms(alarmKind, subjects)
}

// Waiting returns the names of the links that wait for an operator after a restore. The restore paused them, and no
// operator has resumed or paused them since.
func Waiting(v *core.View) (names []string, err error) {
	all, err := links.All(v)
	for _, l := range all {
		if l.Epoch != v.Epoch && !l.Paused {
			names = append(names, l.Name)
		}
	}
	return names, err
}

// describe returns a link's status.
func (c *Connector) describe(v *core.View, l *links.Link) (*edriv1.Link, error) {
	own, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	k, s, now := c.conditionOf(l), c.stateOf(l), c.cfg.Node.Now()
	m := &edriv1.Link{
		Name: l.Name, Config: new(edriv1.LinkConfig), Accepted: l.Accepted, Actor: l.Actor, PausedBy: l.PausedBy, Cluster: own.Cluster().String(),
		PeerName: l.PeerName, State: k.state, Since: k.since.UnixNano(), Reason: k.reason,
	}
	if err := proto.Unmarshal(l.Config.Encode(), m.Config); err != nil {
		return nil, err
	}
	if len(l.Peer) > 0 {
		m.Peer = l.Peer.Cluster().String()
	}
	var begun bool
	m.Received, _ = s.received.message(now)
	if m.Sent, begun = s.sent.message(now); !begun {
		m.Sent.Cursor = uint64(l.Held)
	}
	if k.report != nil {
		m.Sent, m.Received = copyOf(k.report.Received), copyOf(k.report.Sent)
	}
	m.Received.Cursor, m.Received.End = uint64(l.Cursor), max(m.Received.End, uint64(l.Cursor))
	m.Sent.End = uint64(v.Journal().Last())
	if k.report != nil {
		return m, nil
	}
	selection, look := sends(l), event.Position(lookDialled)
	if l.Accepted {
		look = lookAccepted
	}
	oldest, err := selection.oldest(v, event.Position(m.Sent.Cursor), look)
	if event.CodeOf(err) == event.CodeCompacted {
		err = nil // Retention deleted a file during the search.
	}
	setBehind(m.Sent, oldest, now)
	return m, err
}

func copyOf(f *edriv1.LinkFlow) *edriv1.LinkFlow { return proto.CloneOf(cmp.Or(f, &edriv1.LinkFlow{})) }

// list returns the status of all links. If the optional callback returns true for a name, that link is left out.
func (c *Connector) list(hides func(name string) bool) (*edriv1.ListLinksResponse, error) {
	v := c.cfg.Node.View()
	defer v.Close()
	own, err := v.Lineage()
	if err != nil {
		return nil, err
	}
	all, err := links.All(v)
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListLinksResponse{Cluster: own.Cluster().String()}
	for _, l := range slices.DeleteFunc(all, func(l *links.Link) bool { return hides != nil && hides(l.Name) }) {
		m, err := c.describe(v, l)
		if err != nil {
			return nil, err
		}
		response.Links = append(response.Links, m)
	}
	return response, nil
}

// Stats returns the status of the links, for metrics. It returns nothing unless the node leads.
func (c *Connector) Stats() ([]*edriv1.Link, error) {
	c.mu.Lock()
	leads := c.leads
	c.mu.Unlock()
	if !leads {
		return nil, nil
	}
	response, err := c.list(nil)
	return response.GetLinks(), err
}
