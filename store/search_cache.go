package store

// places remembers where some searches in one state of the file have ended. Apply repeats the same few again and again:
// for a definition, for the rows of a feature that nobody uses, and after the newest row of a kind.
type places [256]place

// place is a row, or the gap between two neighbouring rows. Their keys were checked.
type place struct {
	known  bool
	table  Table
	lo, hi []byte // copies of the keys around the gap, empty at the table's ends; of a row, lo is its key
	raw    []byte // the row in the file, whose checksum each read still checks; nil for a gap
}

// maxPlaceKey is the longest key that a place copies.
const maxPlaceKey = 256

// slot returns where the place of a key may be remembered. A key's first byte usually is its kind of row.
func (p *places) slot(t Table, key []byte) *place {
	const spread = 67 // keeps the letters of different tables apart
	at := byte(t) * spread
	if len(key) > 0 {
		at += key[0]
	}
	return &p[at]
}

// has reports whether a search for key would end here.
func (p *place) has(t Table, key []byte) bool {
	switch {
	case !p.known || p.table != t:
		return false
	case p.raw != nil:
		return string(key) == string(p.lo)
	}
	return string(p.lo) < string(key) && (len(p.hi) == 0 || string(key) < string(p.hi))
}

// set does nothing if p is nil. Call it under recoverCorrupt.
func (p *place) set(t Table, lo, hi, raw []byte) {
	if p == nil || max(len(lo), len(hi)) > maxPlaceKey {
		return
	}
	p.known = false // reading the keys may fault
	p.table, p.lo, p.hi, p.raw = t, append(p.lo[:0], lo...), append(p.hi[:0], hi...), raw
	p.known = true
}
