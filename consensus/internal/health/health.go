package health

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/outage"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// Health is the part of a node that exchanges pulses (health reports) with the other members. From the pulses it
// derives the cluster's time and feature level. It also detects full disks and nodes whose states differ, and raises
// alarms.
type Health struct {
	shared.Env
	peers   Network
	support Support
	Disk    *disk.Disk
	Reports *Reports

	stalled   func() time.Duration            // how long the current write to the Raft log has taken
	logHeld   func() bool                     // whether a snapshot transfer prevents log truncation
	logErased func() event.Position           // the last erasure that is finished in the Raft log
	tailed    func() bool                     // whether readers on this node wait for new events
	setEager  func(followers []raft.ServerID) // sets the followers that are told of each commit at once
	writes    Writes
	handover  Handover
	Archive   Archive // set before the node opens

	pulseNow  chan struct{}
	Diverged  atomic.Bool
	lastCheck lastCheck
}

// lastCheck holds the values that Health.Run keeps between two checks.
type lastCheck struct {
	followers    followers                       // replication progress, if this node leads
	away         map[raft.ServerID]outage.Outage // the members whose absence was logged
	disagreement disagreement
	raised       time.Time // when a feature level was last proposed
	offered      time.Time // when this node last offered the leadership because its disk was low
}

// Network has the methods of consensus.Network that this package uses.
type Network interface {
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
}

// Writes lets the health checks submit commits, and block writes while disks are full.
type Writes struct {
	SubmitInternal func(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
	RefuseStoring  func(why *event.Error)
}

// Archive adds the archive's upload progress to this node's health report (pulse), and reads it from the leader's
// report.
type Archive struct {
	TellArchive   func(own *Pulse)
	FollowArchive func(leader Pulse)
}

// Handover lets a leader with a full disk offer the leadership to other nodes. Package succession implements it.
type Handover interface {
	MayOffer(to []raft.Server) bool
	OfferSoon(to []raft.Server)
}

// New returns the health checks of a node. Set Archive before Run.
func New(s shared.Env, peers Network, support Support, space *disk.Disk, f *files.Files, tailed func() bool, writes Writes, handover Handover) *Health {
	return &Health{
		Env: s, peers: peers, support: support, Reports: newReports(),
		Disk:      space,
		stalled:   func() time.Duration { return f.Log.Stalled() }, // a closure, since the log is not open yet
		logHeld:   f.LogHeld,
		logErased: f.LogErased,
		tailed:    tailed,
		setEager:  func(followers []raft.ServerID) { f.News.SetEager(followers) },
		writes:    writes,
		handover:  handover,
		pulseNow:  make(chan struct{}, 1),

		lastCheck: lastCheck{away: map[raft.ServerID]outage.Outage{}},
	}
}

// Open measures the free disk space. It also loads the saved list of nodes whose state differed from this node's state
// before the restart.
func (h *Health) Open() error {
	h.Disk.Measure(h.ServerID)
	return h.loadDisagreement()
}

// Run asks the other nodes for their health reports (pulses), and evaluates the reports a few times a second. Commits
// and reads use the stored results, and evaluate nothing themselves.
func (h *Health) Run() {
	defer h.Tasks.Done()
	ticker := time.NewTicker(peercall.PulseInterval)
	defer ticker.Stop()
	for {
		news := h.Reports.watch()
		select {
		case <-ticker.C:
			h.askAll()
		case <-h.pulseNow:
			h.askAll()
		case <-news:
		case <-h.Closing:
			return
		}
		h.check()
	}
}

// askAll measures this node's disk, and asks each other node for its health report.
func (h *Health) askAll() {
	h.Disk.Measure(h.ServerID)
	r := h.Raft.Load()
	if r == nil {
		return
	}
	servers := r.GetConfiguration().Configuration().Servers
	for _, member := range h.Reports.keep(servers, h.ServerID, time.Now()) {
		h.askPulse(member)
	}
}

// check evaluates the latest health reports of the nodes.
func (h *Health) check() {
	r := h.Raft.Load()
	if r == nil {
		return
	}
	servers := r.GetConfiguration().Configuration().Servers
	reports := h.Reports.All()
	h.checkPresence(reports)
	h.checkDistances(servers, reports)
	h.checkClocks(servers, reports)
	h.checkSpace(servers, reports)
	h.checkFeatureLevel(servers, reports)
	h.checkHashes(servers, reports)
	h.checkReplication(r, servers)
	h.checkTails(r, reports)
	h.checkArchive(r, reports)
}

// checkArchive passes the leader's health report to h.archive, so that this node learns the progress of the uploads. It
// ignores a report that is too old.
func (h *Health) checkArchive(r *raft.Raft, reports map[raft.ServerID]Report) {
	_, leader := r.LeaderWithID()
	if leader == h.ServerID {
		h.Archive.FollowArchive(h.pulse())
	} else if time.Since(reports[leader].at) < peercall.PulseFresh {
		h.Archive.FollowArchive(reports[leader].Pulse)
	}
}

// checkTails selects the followers on which readers wait for new events. The leader tells them of each commit at once.
// The other followers learn of a commit with the next entry, which saves a message.
func (h *Health) checkTails(r *raft.Raft, reports map[raft.ServerID]Report) {
	var eager []raft.ServerID
	for member, report := range reports {
		if report.tailed && r.State() == raft.Leader && time.Since(report.at) < peercall.PulseFresh {
			eager = append(eager, member)
		}
	}
	h.setEager(eager)
}

// askPulse asks one node for its health report, which includes its clock. askPulse assumes that the reply took half of
// the round trip, so its estimate of that clock may be wrong by up to half a round trip.
func (h *Health) askPulse(member raft.ServerID) {
	sent := time.Now()
	h.peers.Go(member, peercall.KindPulse, nil, func(reply []byte, err error) {
		if err != nil {
			h.Reports.take(member, func(r *Report) { r.failed, r.err = time.Now(), err }) // the member is down or unreachable
			return
		}
		took := time.Since(sent)
		p, err := parsePulseReply(reply)
		if err != nil || p.ServerID != string(member) {
			h.Logger.Debug("pulse cannot be used", "member", member, "answered_as", p.ServerID, "error", err)
			h.Reports.take(member, func(r *Report) { r.err = err })
			return
		}
		h.Reports.take(member, func(r *Report) {
			r.Pulse, r.at, r.failed = p, time.Now(), time.Time{}
			r.unanswered, r.err = time.Time{}, nil
			if sent.After(r.stopped) { // an earlier answer may arrive after the announcement
				r.stopped = time.Time{}
			}
			r.checkpoints = core.AddCheckpoint(r.checkpoints, p.checkpoint)
			r.addTrip(took)
			if len(r.trips) < minTripSamples {
				h.pulseSoon()
			}
			if took <= maxClockError*2 {
				r.clockAt, r.anchor = r.at, p.clock+int64(took/2)-h.Clocks.Elapsed()
			}
		})
	})
}

// ServePulse answers another node's request for this node's health report (pulse). The request may carry that node's
// own report. ServePulse must not block. It measures the disk again, because the leader may be about to refuse writes
// or to transfer the leadership to this node.
func (h *Health) ServePulse(payload []byte, reply func([]byte)) {
	if len(payload) > 0 {
		if told, err := decodePulse(payload); err != nil {
			h.Logger.Debug("pulse that was told cannot be used", "error", err)
		} else if told.stopping {
			h.Reports.stop(raft.ServerID(told.ServerID), time.Now())
		} else {
			h.Reports.tell(raft.ServerID(told.ServerID), told.checkpoint)
		}
	}
	h.Disk.Measure(h.ServerID)
	p := h.pulse()
	reply(p.append([]byte{peercall.ReplyOK}))
}

// pulse returns this node's own health report.
func (h *Health) pulse() Pulse {
	state := h.Core.Load()
	p := Pulse{
		ServerID: string(h.ServerID),
		clock:    h.Clocks.Own().UnixNano(),
		stalled:  h.stalled() > stalledAfter,
		disk:     *h.Disk.Latest.Load(),
		support:  h.support,

		checkpoint: state.Meta().Checkpoint,
		erased:     min(state.Erased(), h.logErased()),
		tailed:     h.tailed(),
		roundTrips: h.Distances.All(),
	}
	h.Archive.TellArchive(&p)
	return p
}

// If a write to the Raft log takes longer than stalledAfter, the node tells the other nodes that its disk is stalled.
const stalledAfter = time.Second

func parsePulseReply(b []byte) (Pulse, error) {
	if len(b) == 0 {
		return Pulse{}, peercall.ErrBadReply
	}
	if b[0] == peercall.ReplyError {
		refused, err := errorwire.Decode(b[1:])
		if err != nil {
			return Pulse{}, peercall.ErrBadReply
		}
		return Pulse{}, refused
	}
	return decodePulse(b[1:])
}

// PulseOf returns the health of one member, which may be this node.
func (h *Health) PulseOf(member raft.ServerID, reports map[raft.ServerID]Report, now time.Time) Member {
	last, age := reports[member].Pulse, now.Sub(reports[member].at)
	if member == h.ServerID {
		last, age = h.pulse(), 0
	}
	p := Member{Known: last.ServerID != "", Stalled: last.stalled,
		DiskFree: last.disk.Free, DiskTotal: last.disk.Total, DiskReserve: last.disk.Reserve,
		FeatureLevel: last.support.Level, Checkpoint: last.checkpoint, Erased: last.erased}
	if p.Known {
		p.Age = age
	}
	p.ClockSkew, p.ClockKnown = h.clockSkew(member, reports, now)
	return p
}

// pulseSoon makes Health.Run ask the other nodes for their health reports now, instead of at its next tick. It never
// blocks.
func (h *Health) pulseSoon() {
	wakeup.Send(h.pulseNow)
}

// Now returns the cluster's time in nanoseconds since 1970. Timers fire by this time. It may move backwards.
func (h *Health) Now() int64 { return h.Clocks.Now() }

// Member has the fields of consensus.Pulse, which explains them.
type Member struct {
	Known        bool
	Age          time.Duration
	ClockKnown   bool
	ClockSkew    time.Duration
	Stalled      bool
	DiskFree     uint64
	DiskTotal    uint64
	DiskReserve  uint64
	FeatureLevel uint32
	Checkpoint   core.Checkpoint
	Erased       event.Position
}
