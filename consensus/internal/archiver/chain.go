package archiver

import (
	"sync"

	"github.com/edri-io/edri/internal/format/archive"
)

// chain is the newest run of uploaded entries without a gap, and the newest base. The chain can be
// restored if the base is not before its start. Archiver.mu is taken before mu.
type chain struct {
	mu    sync.Mutex
	start uint64 // the index before its first entry
	// end is its last entry. The stamp is a time up to which it has all writes.
	end     archive.Point
	current bool // nothing was applied after end

	base      archive.File // zero: there is none
	sinceBase int64        // bytes of the entries after base
}

// begin makes a chain without entries.
func (c *chain) begin(base archive.File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.base = base
	c.end = base.Point()
	c.sinceBase = 0
}

// restart begins a new chain after an index.
func (c *chain) restart(after uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.start = after
	c.end.Index = after
}

// add adds entries that follow or overlap the end, and ignores entries behind a gap.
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

// observe takes in that the node had applied no more than an index at a time.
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

// setBase reports whether a gap follows the previous base.
func (c *chain) setBase(base archive.File) (afterGap bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	afterGap = c.base.Size > 0 && c.base.Index < c.start
	c.base = base
	c.sinceBase = 0
	return afterGap
}

// newestBase also reports whether the chain needs another base: it cannot be restored, or its replay is long.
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
