package store

import "runtime/debug"

// writesPerSample is how many writes count as one for DirtyLeaves. It is prime, so that the sample
// does not always meet the same row of an operation.
const writesPerSample = 31

// leafPlace is a leaf as the branch pages above it describe it.
type leafPlace struct {
	id     pageID // 0: the table is inline
	lo, hi []byte // its keys are in [lo, hi), nil is open; they alias the file
}

// DirtyLeaves estimates how many leaves of the file the next flush changes. A flush holds them all in
// memory, so with scattered keys it takes far more than DirtyBytes.
func (db *DB) DirtyLeaves() int { return int(db.leaves.Load()) }

// countLeaf is called before each write to the active layer.
func (a *applyState) countLeaf(t Table, key string) {
	a.writes++
	if a.writes%writesPerSample != 0 || a.file == nil {
		return
	}
	// The flush reports damage.
	if clean, err := a.leafIsClean(t, viewBytes(key)); clean && err == nil {
		a.db.leaves.Add(writesPerSample)
	}
}

// leafIsClean reports whether the active layer has no row for the leaf of a key.
func (a *applyState) leafIsClean(t Table, key []byte) (clean bool, err error) {
	defer recoverCorrupt(&err, a.db.path, debug.SetPanicOnFault(true))
	leaf, err := a.findLeaf(t, key)
	return !a.active.hasWithin(t, leaf.lo, leaf.hi), err
}

// findLeaf returns the leaf where a key belongs, without touching that leaf. Call it under recoverCorrupt.
func (a *applyState) findLeaf(t Table, key []byte) (leafPlace, error) {
	if a.depths[t] == 0 { // all leaves of a table lie equally deep
		c := a.file.cursor(t, a.stack)
		if err := c.first(); err != nil {
			return leafPlace{}, err
		}
		a.depths[t], a.stack = len(c.stack), c.stack
	}
	place := leafPlace{id: a.file.roots[t].id}
	for range a.depths[t] - 1 {
		if err := place.descend(&a.file.pages, key); err != nil {
			return leafPlace{}, err
		}
	}
	return place, nil
}

// descend moves from a branch page to the child where a key belongs.
func (l *leafPlace) descend(pages *mapped, key []byte) error {
	p, err := pages.page(l.id)
	if err != nil {
		return err
	}
	if p.flags() != flagBranch {
		return pages.corrupt("page %d is a leaf above the other leaves", p.id)
	}
	i, err := pages.search(p, key)
	if err != nil {
		return err
	}
	i = min(i, p.count()-1)
	first, child, _, ok := p.branchElem(i)
	if i > 0 && string(first) > string(key) {
		i--
		first, child, _, ok = p.branchElem(i)
	}
	if !ok || child >= pages.highWater {
		return pages.corrupt("page %d: element %d of %d is outside", p.id, i, p.count())
	}
	l.id = child
	if i > 0 {
		l.lo = first
	}
	if i+1 < p.count() {
		l.hi, err = pages.key(p, i+1)
	}
	return err
}
