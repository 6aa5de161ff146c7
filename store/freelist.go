package store

import (
	"fmt"
	"sort"
)

// freelist has the numbers of the pages that one state of the file does not use, ascending, as they
// stand in its page. Earlier states may use them.
type freelist []byte

const pageIDBytes = 8

// parseFreelist returns the numbers in a page, which they alias.
func parseFreelist(p page) (freelist, error) {
	if p.flags() != flagFreelist {
		return nil, fmt.Errorf("page %d: flags %#x, want a freelist", p.id, p.flags())
	}
	ids, count := freelist(p.buf[pageHeader:]), uint64(p.count())
	if count == 0xFFFF { // too many for 16 bits: the first id is the count
		count, ids = ids.at(0), ids.rest()
	}
	if count > uint64(ids.len()) {
		return nil, fmt.Errorf("freelist: %d pages do not fit its page", count)
	}
	return ids[:count*pageIDBytes], nil
}

func (l freelist) len() int        { return len(l) / pageIDBytes }
func (l freelist) at(i int) pageID { return native.Uint64(l[i*pageIDBytes:]) }
func (l freelist) rest() freelist  { return l[pageIDBytes:] }

func (l freelist) has(id pageID) bool {
	i := sort.Search(l.len(), func(i int) bool { return l.at(i) >= id })
	return i < l.len() && l.at(i) == id
}

// pageSet has one bit for each page. Every read consults it, and a search of a long freelist would be too slow.
type pageSet []uint64

// set returns the free pages below highWater.
func (l freelist) set(highWater pageID) pageSet {
	s := make(pageSet, highWater/64+1)
	for i := range l.len() {
		if id := l.at(i); id < highWater {
			s[id/64] |= 1 << (id % 64)
		}
	}
	return s
}

func (s pageSet) has(id pageID) bool { return id/64 < uint64(len(s)) && s[id/64]&(1<<(id%64)) != 0 }
