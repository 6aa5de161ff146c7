package filter

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/edri-io/edri/event"
)

const (
	// maxCounts bounds the counts of findings, and so the length of a cursor.
	maxCounts = 8
	// thoroughEvents is how many events a search examines in full before it uses Excludes.
	thoroughEvents = 256
)

// Findings say which paths of a Where no event had, and which values it could not compare. They have only
// counts and positions, so they may outlast an erasure. The zero Findings have seen all paths, and have
// no doubt. An assignment makes an independent copy.
type Findings struct {
	events uint64
	unseen uint64                // a bit for each index of Where.fields
	counts [maxCounts]doubtCount // the used elements come first
	rough  bool                  // Excludes may have skipped events that would count

	// The reader has got warnings with this sum of counts, and about the unseen paths.
	told       uint64
	toldUnseen bool
}

// doubtCount counts the events whose result depends on one kind of doubt about one field.
type doubtCount struct {
	field   int
	doubt   doubt
	events  uint64
	example event.Position // the last such event
}

// NewFindings returns the findings before the first event.
func (w *Where) NewFindings() (f Findings) {
	if w == nil {
		return f
	}
	for i, field := range w.fields {
		if field.isPath {
			f.unseen |= 1 << i // 0 beyond 64 fields
		}
	}
	return f
}

// Skips reports whether a search may leave out Matches and Note for an event, because the event cannot match. It skips no
// event that may have an unseen path. Reset the cache before its next use.
func (f *Findings) Skips(w *Where, encoded []byte, cache *Cache) bool {
	if f.events < thoroughEvents || w == nil {
		return false
	}
	switch {
	case f.lacksNeedle(w, encoded, cache):
		f.rough = true
	case f.unseen == 0 && w.glances && w.root.failsAtAGlance(encoded, evaluation{strict: w.strict}, cache):
	default:
		return false
	}
	f.events++
	return true
}

// lacksNeedle is Excludes for a search with findings.
func (f *Findings) lacksNeedle(w *Where, encoded []byte, cache *Cache) bool {
	if len(w.needle) == 0 {
		return false
	}
	required := w.needle
	if f.unseen&(1<<w.needleField) != 0 { // an event without that path cannot match either
		required = w.fields[w.needleField].trace
	}
	if !lacks(encoded, required, cache) {
		return false
	}
	for rest := f.unseen &^ (1 << w.needleField); rest != 0; rest &= rest - 1 {
		if bytes.Contains(encoded, w.fields[bits.TrailingZeros64(rest)].trace) {
			return false
		}
	}
	return true
}

// Note adds an event. The cache's last use must have been w.Matches with that event.
func (f *Findings) Note(w *Where, h *event.Header, p event.Position, cache *Cache) {
	f.events++
	for rest := f.unseen; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros64(rest)
		if path := &w.fields[i]; path.mayBeIn(h) && len(cache.lookup(path, h, "").values) > 0 {
			f.unseen &^= 1 << i
		}
	}
	for _, d := range cache.doubts {
		if c := f.countOf(d.condition.field.index, d.doubt); c != nil && c.example != p {
			c.events++
			c.example = p
		}
	}
}

// NoteSpellings follows Note. It looks for other spellings of the unseen paths, in the first events and then in a sample.
func (f *Findings) NoteSpellings(w *Where, h *event.Header, p event.Position) {
	if !IsSampled(f.events) {
		return
	}
	for rest := f.unseen; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros64(rest)
		isKnown := slices.ContainsFunc(f.usedCounts(), func(c doubtCount) bool { return c.field == i && c.doubt == otherSpelling })
		if !isKnown && w.otherSpellingOf(i, h) != nil {
			if c := f.countOf(i, otherSpelling); c != nil {
				c.example = p
			}
		}
	}
}

// mayBeIn spares most passes over data that lacks a path.
func (f *field) mayBeIn(h *event.Header) bool {
	return f.kind != fieldData || bytes.Contains(h.Data, f.trace) || bytes.IndexByte(h.Data, '\\') >= 0
}

// countOf returns nil if there is no room for another count.
func (f *Findings) countOf(field int, d doubt) *doubtCount {
	for i := range f.counts {
		c := &f.counts[i]
		if c.doubt == noDoubt {
			*c = doubtCount{field: field, doubt: d}
			f.told = 0
		}
		if c.field == field && c.doubt == d {
			return c
		}
	}
	return nil
}

func (f *Findings) usedCounts() []doubtCount {
	if i := slices.IndexFunc(f.counts[:], func(c doubtCount) bool { return c.doubt == noDoubt }); i >= 0 {
		return f.counts[:i]
	}
	return f.counts[:]
}

func (f *Findings) sum() (events uint64) {
	for _, c := range f.usedCounts() {
		events += c.events
	}
	return events
}

// Add adds the findings of the same Where about other events.
func (f *Findings) Add(other Findings) {
	f.events += other.events
	f.unseen &= other.unseen
	f.rough = f.rough || other.rough
	for _, added := range other.usedCounts() {
		if c := f.countOf(added.field, added.doubt); c != nil {
			c.events += added.events
			c.example = max(c.example, added.example)
		}
	}
}

// Events returns how many events were searched. It is exact only while LacksPaths is true.
func (f *Findings) Events() uint64 { return f.events }

// LacksPaths reports whether a path has been in no event yet.
func (f *Findings) LacksPaths() bool { return f.unseen != 0 }

// Differs reports whether the findings give other warnings than an earlier copy. The number of searched
// events matters only when it has more than doubled.
func (f *Findings) Differs(earlier *Findings) bool {
	return f.unseen != earlier.unseen || f.counts != earlier.counts || f.LacksPaths() && f.events > 2*earlier.events
}

// Tell reports whether a reader should get the warnings now, and notes that it has. Counts are told again
// when they have grown by a factor. withPaths is as in Warnings.
func (f *Findings) Tell(withPaths bool, factor uint64) bool {
	unseen := withPaths && f.LacksPaths() && f.events > 0
	if f.sum() <= f.told*factor && (!unseen || f.toldUnseen) {
		return false
	}
	f.told = f.sum()
	f.toldUnseen = f.toldUnseen || unseen
	return true
}
