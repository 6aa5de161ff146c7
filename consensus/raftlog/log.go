package raftlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"

	"github.com/edri-io/edri/internal/fault"
)

// Config configures a Log. The zero value works; production sets Fatal and Leading.
type Config struct {
	// Fatal is called once, at the first error that makes the log unusable, before that error is returned. The exit
	// code is ExitStorage, ExitCorrupt or ExitStall. In production, Fatal exits the process. It may be nil.
	Fatal func(code int, err error)

	// Leading reports whether this node leads and can reach a quorum of other nodes, so that another node could take
	// over. It is called once a write has taken StallAfter. If it is nil, stalls are not detected.
	Leading func() bool

	// StallAfter is how long a leader's write may take before the log calls Fatal. The default is 3 s.
	StallAfter time.Duration

	// SegmentBytes is the size of one log file, from 64 KiB to 1 GiB. The default is 32 MiB. The last batch in a file
	// may exceed this size. With large files, deleted entries stay on disk longer. With small files, the log must
	// switch to a new file more often.
	SegmentBytes int

	// Seam lets tests inject faults into file operations. It is nil in production.
	Seam fault.Seam

	// Logger receives warnings for operators. By default they are discarded.
	Logger *slog.Logger
}

const (
	defaultSegmentBytes = 32 << 20
	minSegmentBytes     = 64 << 10
	maxSegmentBytes     = 1 << 30

	// spareFromBytes is the smallest segment size for which the next file is prepared in advance.
	spareFromBytes = 1 << 20
)

func (c *Config) normalise() error {
	c.SegmentBytes = cmp.Or(c.SegmentBytes, defaultSegmentBytes)
	if c.SegmentBytes < minSegmentBytes || c.SegmentBytes > maxSegmentBytes {
		return fmt.Errorf("segment size of %d bytes is not between %d and %d", c.SegmentBytes, minSegmentBytes, maxSegmentBytes)
	}
	c.StallAfter = cmp.Or(c.StallAfter, 3*time.Second)
	if c.StallAfter < 0 {
		return fmt.Errorf("stall limit %s is negative", c.StallAfter)
	}
	if c.Fatal == nil {
		c.Fatal = func(int, error) {}
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return nil
}

// Log stores a node's Raft entries on disk, with the library raft-wal. It implements raft.LogStore.
type Log struct {
	cfg    Config
	wal    *wal.WAL
	meta   *metaStore
	filer  *filer
	files  *files
	codec  *codec
	stall  *stallWatch
	stable *Stable
	sizes  sizes

	unsynced *unsynced

	// This field holds the highest index that was deleted from the start of the log since Open. GetLog needs it,
	// because raft-wal still returns deleted entries that lie in the newest log file. An emptied log may restart at a
	// lower index.
	deleted atomic.Uint64

	failed atomic.Bool // Fatal was called
	broken chan struct{}

	// changing is a lock that is held while the log is changed. It is a channel, because waiting for a mutex would stop
	// the virtual clock in simulations with slow syncs.
	changing chan struct{}
	closed   bool
}

var (
	_ raft.LogStore          = (*Log)(nil)
	_ raft.MonotonicLogStore = (*Log)(nil)
)

// Open opens or creates the Raft log in the given directory, together with the store for Raft's term and vote. Nothing
// else may use that directory.
//
// Open first reads and checks the whole log. It does not repair corruption, but returns ErrCorrupt. Open never calls
// Fatal: use ExitCode to get the exit code for its error.
func Open(dir string, cfg Config) (*Log, error) {
	if err := cfg.normalise(); err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	l := &Log{cfg: cfg, codec: &codec{arena: &arena{}}, broken: make(chan struct{}), changing: make(chan struct{}, 1)}
	if err := l.open(dir); err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	return l, nil
}

func (l *Log) open(dir string) (err error) {
	cfg := &l.cfg
	if err := makeDir(cfg.Seam, dir); err != nil {
		return err
	}
	var found bool
	if l.meta, found, err = openMeta(dir, cfg.Seam); err != nil {
		return err
	}
	r := recovery{
		dir: dir, seam: cfg.Seam, logger: cfg.Logger, meta: l.meta, size: uint32(cfg.SegmentBytes),
		offsets: map[uint64][]uint32{}, sizes: &l.sizes,
	}
	if err := r.run(found); err != nil {
		return err
	}
	if l.stable, err = openStable(dir, !found, cfg.Seam, l.ended, l.fail); err != nil {
		return err
	}
	if cfg.Leading != nil {
		l.stall = startStallWatch(cfg.StallAfter, cfg.Leading, l.fail)
	}
	l.unsynced = startUnsynced(l.stall, l.fail)
	l.files = &files{seam: cfg.Seam, unsynced: l.unsynced, recovered: r.tailEnd}
	if cfg.SegmentBytes >= spareFromBytes {
		l.files.spare = startSpare(dir, int64(cfg.SegmentBytes), cfg.Seam, l.warnSpare)
	}
	l.filer = &filer{
		Filer: segment.NewFiler(dir, l.files), dir: dir, files: l.files, meta: l.meta, offsets: r.offsets,
	}
	l.wal, err = wal.Open(dir,
		wal.WithCodec(l.codec),
		wal.WithMetaStore(l.meta),
		wal.WithSegmentFiler(l.filer),
		wal.WithSegmentSize(cfg.SegmentBytes),
		wal.WithLogger(hclog.NewNullLogger())) // the errors that raft-wal would log also reach l.fail
	if err != nil {
		l.stall.close()
		l.unsynced.close()
		l.files.spare.close()
		return errors.Join(err, l.stable.close())
	}
	// From here on, a failure in raft-wal's background work stops the node.
	l.meta.setFatal(l.fail)
	l.filer.setFatal(l.fail)
	return nil
}

// Stable returns the store for Raft's term and vote. Closing the log also closes that store.
func (l *Log) Stable() *Stable { return l.stable }

// IsMonotonic implements raft.MonotonicLogStore. Without this method, Raft would leave a gap in the log after it
// installs a snapshot, and raft-wal refuses gaps.
func (l *Log) IsMonotonic() bool { return true }

// FirstIndex implements raft.LogStore.
func (l *Log) FirstIndex() (uint64, error) { return l.wal.FirstIndex() }

// LastIndex implements raft.LogStore.
func (l *Log) LastIndex() (uint64, error) { return l.wal.LastIndex() }

// GetLog implements raft.LogStore. It returns raft.ErrLogNotFound if the log has no such entry. The caller owns the
// entry's bytes.
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	if index <= l.deleted.Load() {
		return raft.ErrLogNotFound
	}
	err := l.wal.GetLog(index, entry)
	if err == nil && entry.Index != index {
		err = fmt.Errorf("%w: record of index %d", ErrCorrupt, entry.Index)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrLogNotFound):
		return raft.ErrLogNotFound
	case errors.Is(err, wal.ErrClosed):
		return ErrClosed
	}
	*entry = raft.Log{}
	damaged := errors.Is(err, ErrCorrupt) || errors.Is(err, wal.ErrCorrupt) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	if damaged {
		return l.fail(l.locate(index, err))
	}
	return l.fail(fmt.Errorf("read raft log entry %d: %w", index, err))
}

// StoreLog implements raft.LogStore.
func (l *Log) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore: one write and one sync for all entries.
func (l *Log) StoreLogs(entries []*raft.Log) error { return l.store(entries, false) }

// store appends entries to the log. If the flag is true, it may return before they are synced. The background goroutine
// then syncs them.
func (l *Log) store(entries []*raft.Log, later bool) error {
	if len(entries) == 0 {
		return nil
	}
	size := 0
	for _, e := range entries {
		n := recordSize(len(e.Data), len(e.Extensions))
		if n > maxRecordBytes {
			return fmt.Errorf("store raft log entry %d: %w: %d bytes, at most %d", e.Index, ErrTooLarge, n, maxRecordBytes)
		}
		size += n
	}
	l.changing <- struct{}{}
	defer func() { <-l.changing }()
	if l.closed || l.ended() {
		return ErrClosed
	}
	l.stall.begin(storing)
	defer l.stall.end(storing)
	first, last := entries[0].Index, entries[len(entries)-1].Index
	if !later || max(uint64(len(entries)), l.unsynced.before(first)) > maxUnsynced {
		if err := l.unsynced.settle(); err != nil {
			return err
		}
	}
	if later {
		l.unsynced.write(first, last)
		defer l.unsynced.write(0, 0)
	}
	l.codec.arena.reset(size)
	l.codec.first, l.codec.unsynced = first, l.unsynced.before(first)
	// Only an emptied log can get entries at or below l.deleted. Lowering l.deleted is safe then, because raft-wal has
	// removed the old segments.
	l.deleted.Store(min(l.deleted.Load(), first-1))
	if err := l.wal.StoreLogs(entries); err != nil {
		return l.fail(fmt.Errorf("store raft log: %w", err))
	}
	for _, e := range entries {
		l.sizes.add(e.Index, int64(recordSize(len(e.Data), len(e.Extensions))+frameHeader))
	}
	return nil
}

// DeleteRange implements raft.LogStore. The range must be a prefix or a suffix of the log.
func (l *Log) DeleteRange(first, last uint64) error {
	l.changing <- struct{}{}
	defer func() { <-l.changing }()
	if l.closed || l.ended() {
		return ErrClosed
	}
	l.stall.begin(storing)
	defer l.stall.end(storing)
	if err := l.unsynced.settle(); err != nil {
		return err
	}
	// Wait for a running switch to the next log file. raft-wal does not wait here, and would then mark the new file as
	// full instead of the old file.
	l.filer.awaitRotation(l.broken)
	if l.ended() {
		return ErrClosed
	}
	begin, err := l.wal.FirstIndex()
	end, endErr := l.wal.LastIndex()
	if err = errors.Join(err, endErr); err == nil {
		err = l.wal.DeleteRange(first, last)
	}
	if err != nil {
		return l.fail(fmt.Errorf("delete raft log entries %d to %d: %w", first, last, err))
	}
	if first <= begin {
		l.deleted.Store(max(l.deleted.Load(), min(last, end)))
		l.sizes.deletePrefix(last)
	} else {
		l.sizes.deleteSuffix(first)
	}
	return nil
}

// TrailingCount returns how many of the newest entries fit in the given number of bytes. The estimate may miss up to 32
// KiB of entries.
func (l *Log) TrailingCount(bytes int64) uint64 { return l.sizes.trailing(bytes) }

// BytesSince is the size of the entries after the given index, rounded up by at most 32 KiB and one entry.
func (l *Log) BytesSince(index uint64) int64 { return l.sizes.since(index) }

// Oldest returns the index of the oldest entry that is still on disk. A deleted entry stays on disk until its file is
// full and all entries of that file are deleted.
func (l *Log) Oldest() uint64 {
	l.meta.mu.Lock()
	defer l.meta.mu.Unlock()
	if segments := l.meta.state.State.Segments; len(segments) > 0 {
		return segments[0].BaseIndex
	}
	return 0
}

// FileAfter returns the first index of the oldest file that has only entries after the given index. It returns 0 if
// there is no such file yet.
func (l *Log) FileAfter(index uint64) uint64 {
	l.meta.mu.Lock()
	defer l.meta.mu.Unlock()
	for _, segment := range l.meta.state.State.Segments {
		if segment.BaseIndex > index {
			return segment.BaseIndex
		}
	}
	return 0
}

// Stalled returns how long the current write has taken. It returns 0 if no write is in progress, or if Config.Leading
// is nil.
func (l *Log) Stalled() time.Duration { return l.stall.stalled() }

// Close closes the log and the store for Raft's term and vote. It is safe to call twice.
func (l *Log) Close() error {
	l.changing <- struct{}{}
	defer func() { <-l.changing }()
	if l.closed {
		return nil
	}
	l.closed = true
	_ = l.unsynced.settle() // Config.Fatal has already received any sync error
	l.stall.close()
	l.unsynced.close()
	l.filer.awaitRotation(l.broken)
	l.files.spare.close()
	err := l.wal.Close()
	if !l.failed.Load() {
		err = errors.Join(err, l.meta.markClean(l.files.tailEnd()))
	}
	if err = errors.Join(err, l.stable.close()); err != nil {
		return fmt.Errorf("close raft log: %w", err)
	}
	return nil
}

// fail marks the log as unusable and returns err. The first call also calls Config.Fatal.
func (l *Log) fail(err error) error {
	if l.failed.CompareAndSwap(false, true) {
		l.cfg.Fatal(ExitCode(err), err)
		close(l.broken)
		l.unsynced.end()
	}
	l.ended()
	return err
}

// ended reports whether the log has failed. After a failure it blocks until Fatal has returned. In production Fatal
// never returns, so Raft cannot continue while the process exits.
func (l *Log) ended() bool {
	if !l.failed.Load() {
		return false
	}
	<-l.broken
	return true
}

// locate finds the corruption that made the read of the given entry fail. It returns an error that names the file and
// the offset.
func (l *Log) locate(index uint64, cause error) error {
	for _, info := range l.meta.segments() {
		if index < info.BaseIndex || (info.MaxIndex != 0 && index > info.MaxIndex) {
			continue
		}
		path := filepath.Join(l.filer.dir, segment.FileName(info))
		var s scan
		err := mapSegment(path, info, func(b []byte) (err error) {
			if s, err = scanSegment(path, b, info); err != nil {
				return err
			}
			if s.rest {
				return corruptf(path, s.end, "entry %d: %v", index, cause)
			}
			return nil
		})
		if err == nil {
			err = corruptf(path, 0, "entry %d: %v", index, cause)
		}
		return err
	}
	return fmt.Errorf("%w: entry %d: %w", ErrCorrupt, index, cause)
}

func (l *Log) warnSpare(err error) {
	l.cfg.Logger.Warn("next raft log segment could not be prepared", slog.Any("error", err))
}
