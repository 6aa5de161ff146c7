package archiver

import (
	"sync"

	"github.com/edri-io/edri/internal/format/archive"
)

// chain tracks the newest base backup, and the newest sequence of uploaded Raft entries that has no gap. The chain can
// be restored if the base's index is at least chain.start. Lock order: Archiver.mu, then mu.
type chain struct {
	mu    sync.Mutex
	start uint64 // the index before the chain's first entry
	// end identifies the last uploaded Raft entry. The uploaded entries hold all writes up to the time end.Stamp.
	end     archive.Point
	current bool // true if the node has applied no entry after chain.end

	base      archive.File // the newest base backup; zero if there is none
	sinceBase int64        // bytes of the entries after base
}

// begin resets the chain to a base backup with no entries after it.
func (c *chain) begin(base archive.File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.base = base
	c.end = base.Point()
	c.sinceBase = 0
}

// restart begins a new sequence of uploaded Raft entries, which starts after the given index.
func (c *chain) restart(after uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.start = after
	c.end.Index = after
}

// add records an uploaded file of Raft entries. It ignores the file if there is a gap between the known entries and the
// file.
func (c *chain) add(entries archive.File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entries.First > c.end.Index+1 {
		return
	}
	c.end.Index = max(c.end.Index, entries.Index)
	c.end.Position = max(c.end.Position, entries.Position)
	c.end.Stamp = max(c.end.Stamp, entries.Stamp)
	c.sinceBase += entries.Size
}

// observe records which Raft index the node had applied at the given time. If the uploads have reached that index, the
// archive has all writes up to that time.
func (c *chain) observe(applied uint64, now int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current = applied <= c.end.Index
	if c.current {
		c.end.Stamp = now
	}
}

func (c *chain) last() archive.Point {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.end
}

// setBase records a new base backup. It reports whether entries after the previous base were lost.
func (c *chain) setBase(base archive.File) (afterGap bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	afterGap = c.base.Size > 0 && c.base.Index < c.start
	c.base = base
	c.sinceBase = 0
	return afterGap
}

// newestBase returns the newest base backup. It also reports whether another base backup is needed. That is the case if
// the later Raft entries have a gap or would take too long to replay.
func (c *chain) newestBase(leastSize int64) (base archive.File, outgrown bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.base, c.base.Index < c.start || c.sinceBase >= entriesPerBase*max(c.base.Size, leastSize)
}

func (c *chain) describe(p *Progress) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.Index = c.end.Index
	p.Current = false
	p.Gap = c.base.Size > 0 && c.base.Index < c.start
	if c.base.Size == 0 {
		p.Base, p.Until = "", 0
		return
	}
	pieces := c.base.Objects()
	p.Base = pieces[len(pieces)-1]
	if !p.Gap {
		p.Until, p.Current = c.end.Stamp, c.current
	}
}
