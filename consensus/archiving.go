package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/consensus/internal/archiver"
	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
)

const (
	archiveLag       = 5 * time.Second
	archiveHoldBytes = 1 << 30
	// drainPatience is how long a stopping leader waits for its last upload to the archive.
	drainPatience = time.Second
	// A stopping node waits up to contactPatience to hear from a leader. If it hears from no leader, the node uploads
	// its last writes to the archive itself, for up to finishPatience.
	contactPatience = 500 * time.Millisecond
	finishPatience  = 2 * time.Second
	// baseRate limits how fast the node copies its files for a base backup, from which a restore starts. The limit is
	// in bytes per second, and leaves disk capacity for the clients' writes.
	baseRate = 128 << 20

	archiveSettingAlarm = "archive: setting"
)

// ArchiveConfig names the archive, to which the leader uploads every write.
type ArchiveConfig struct {
	Store objects.Store // nil: there is no archive
	Place string        // the archive's folder or URL, for display
	Lag   time.Duration // how long a write waits for its upload; default 5 s
	// HoldBytes limits how many bytes of the Raft log a node keeps only because they await upload; default 1 GiB.
	HoldBytes int64
	// MustFinish makes Node.Close return ErrUnarchived if the archive may lack writes that no leader will upload.
	MustFinish bool
	// Keys encrypt new objects and decrypt existing objects; nil: new objects are not encrypted.
	Keys *encryption.Keys
	// CheckBudget limits the repeated checks of archived files for corruption. It is the number of bytes that the
	// leader may read for them each day. A file's first check does not count. The default is 1 GiB.
	CheckBudget int64
}

// ArchiveProgress describes the progress of the uploads to the archive. A follower learns the progress from the
// leader's periodic health report.
type ArchiveProgress struct {
	Phase   string // off, waiting, writing, restored or stopped
	Place   string
	Index   uint64        // Raft index of the last uploaded entry; 0 if unknown
	Until   int64         // latest time that can be restored, in nanoseconds since 1970; 0 if unknown
	Lag     time.Duration // age of the oldest write that cannot be restored yet
	Problem string        // on the leader: why uploads fail

	HeldBytes                     int64  // size of the entries in this node's Raft log that the archive lacks
	UploadedBytes, Failures, Gaps uint64 // counted by this node since it started
}

// archiving is the part of a node that uploads to the archive. Package archiver does the uploads, and this type gives
// it access to the rest of the node.
type archiving struct {
	env           shared.Env
	archiveConfig ArchiveConfig
	uploads       *archiver.Archiver // nil without an archive
	source        *entrySource
	storage       *files.Files
	writes        *writes
	repair        *repair
	room          func(self raft.ServerID) disk.Space

	// agreed is the last time at which this node and the leader agreed on whether an archive is configured. Only the
	// goroutine of Health.Run uses this field.
	agreed time.Time
}

func newArchiving(s shared.Env, cfg Config, peers peercall.Requester, storage *files.Files, writes *writes, h *health.Health, repair *repair) *archiving {
	a := &archiving{
		env: s, archiveConfig: cfg.Archive, storage: storage, writes: writes, repair: repair, room: h.Disk.Measure,
		source: &entrySource{Role: s.Role, files: storage, peers: peers}, agreed: time.Now(),
	}
	h.Archive = health.Archive{TellArchive: a.tellArchive, FollowArchive: a.followArchive}
	if cfg.Archive.Store == nil {
		return a
	}
	storage.Entries.Released = a.released
	a.uploads = archiver.New(archiver.Config{
		Store: cfg.Archive.Store, Keys: cfg.Archive.Keys, Lag: cfg.Archive.Lag, CheckBudget: cfg.Archive.CheckBudget, Logger: s.Logger,
		SegmentBytes: cmp.Or(cfg.SegmentBytes, core.DefaultSegmentBytes),
		Node: archiver.Node{
			ID: cfg.Name, State: s.Core.Load, View: s.Core.View, Now: s.Clocks.Now, LeadsIn: s.LeadsIn,
			HasLeader: a.knowsLeader, Committed: a.committedIndex,
			Propose: a.commitIn, Entries: a.source.read, Stage: a.stageBase, Spool: a.spool, Alarm: s.Alarms.Set,
			// This is a closure because storage.log is still nil here.
			BytesAfter: func(index uint64) int64 { return storage.Log.BytesSince(index) },
		},
	})
	return a
}

// ArchiveProgress returns the progress of the uploads, as this node knows it. It does not contact the archive.
func (a *archiving) ArchiveProgress() ArchiveProgress {
	if a.uploads == nil {
		return ArchiveProgress{Phase: string(archiver.Off)}
	}
	s := a.uploads.Status()
	return ArchiveProgress{
		Phase: string(s.Phase), Place: a.archiveConfig.Place, Index: s.Index, Until: s.Until, Lag: s.Lag, Problem: s.Problem,
		HeldBytes: a.storage.Log.BytesSince(a.uploads.Released()), UploadedBytes: s.UploadedBytes, Failures: s.Failures, Gaps: s.Gaps,
	}
}

func (a *archiving) run() {
	defer a.env.Tasks.Done()
	if a.uploads != nil {
		a.uploads.Run(a.env.Lifetime)
	}
}

// drain uploads the remaining writes to the archive before a leader stops.
func (a *archiving) drain(ctx context.Context) {
	if a.uploads == nil || a.env.HasFailed() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, drainPatience)
	defer cancel()
	a.uploads.Drain(ctx)
}

func (a *archiving) knowsLeader() bool {
	r := a.env.Raft.Load()
	if r == nil {
		return false
	}
	_, leader := r.LeaderWithID()
	return leader != ""
}

func (a *archiving) committedIndex() uint64 {
	if r := a.env.Raft.Load(); r != nil {
		return r.CommitIndex()
	}
	return 0
}

// tellArchive adds the progress of the archive's uploads to p, which is this node's health report.
func (a *archiving) tellArchive(p *health.Pulse) {
	if a.uploads != nil {
		p.Archives, p.Archive = true, a.uploads.Progress()
	}
}

// followArchive takes the archive's progress from the leader's health report. It raises an alarm if this node has an
// archive configured and the leader does not, or the reverse. The alarm waits for a minute, because settings may differ
// during a rolling restart.
func (a *archiving) followArchive(leader health.Pulse) {
	archives := a.uploads != nil
	switch {
	case archives == leader.Archives:
		a.agreed = time.Now()
		a.env.Alarms.Clear(archiveSettingAlarm)
	case time.Since(a.agreed) < time.Minute:
	case archives:
		a.env.Alarms.Raise(archiveSettingAlarm, fmt.Sprintf("the archive gets no new writes, since the leader %s lacks the setting 'archive'", leader.ServerID))
	default:
		a.env.Alarms.Raise(archiveSettingAlarm, fmt.Sprintf("the archive gets no writes if %s becomes the leader, since it lacks the setting 'archive'", a.env.ServerID))
	}
	if archives && leader.ServerID != string(a.env.ServerID) {
		a.uploads.Follow(leader.Archive)
	}
}

// commitIn executes a commit only while this node leads in the given term. Otherwise a former leader could record an
// archived file that the next leader has deleted.
func (a *archiving) commitIn(ctx context.Context, term uint64, build func(waiter uint64) []byte) error {
	answer := make(chan *event.Error, 1)
	a.writes.enqueueIn(term, build, func(err *event.Error) { answer <- err })
	select {
	case err := <-answer:
		if err != nil {
			return err
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stageBase copies this node's data to a temporary directory, and checks the copies. The copies become a base backup,
// which is the starting point of a restore from the archive. A backup that a user requested may run at the same time.
func (a *archiving) stageBase(ctx context.Context, have map[[32]byte]backup.Ancestor) (archiver.Staged, error) {
	request := BackupRequest{Have: have, Rate: baseRate}
	s, err := a.repair.flushAndStage(ctx, request)
	if err != nil {
		return archiver.Staged{}, err
	}
	if err := s.check(ctx); err != nil {
		s.remove()
		return archiver.Staged{}, err
	}
	return archiver.Staged{
		Index: s.head.Index, Position: s.head.Last, Stamp: s.stamp, Remove: s.remove,
		Write: func(w io.Writer) error { return s.write(ctx, request, w) },
	}, nil
}

// spool returns a temporary file that is already unlinked, so it disappears when it is closed.
func (a *archiving) spool() (*os.File, error) {
	file, err := os.CreateTemp(a.env.Data.Staging(), "upload-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}
