package store

import "runtime/debug"

const (
	// One of readsPerProbe reads of the file asks the system whether its leaf is in memory.
	readsPerProbe = 127
	// The file is cold until coldProbes leaves in a row were in memory.
	coldProbes = 256
)

// Cold reports whether apply has lately needed pages that were not in memory, so that Prefetch pays.
// It differs between nodes: nothing but calls of Prefetch may depend on it.
func (tx *Tx) Cold() bool { return tx.db.apply.cold > 0 }

// Prefetch has the system start to read the leaf of a key, and does not wait for it. So the disk reads
// many leaves at a time, where Get would wait for one after the other.
func (tx *Tx) Prefetch(t Table, key []byte) {
	_ = tx.db.apply.prefetch(t, key) // the read itself reports damage
}

// probe is called before each read of the file.
func (a *applyState) probe(t Table, key []byte) {
	a.reads++
	if a.reads%readsPerProbe == 0 {
		_ = a.prefetch(t, key) // the read itself reports damage
	}
}

func (a *applyState) prefetch(t Table, key []byte) (err error) {
	if a.file == nil {
		return nil
	}
	defer recoverCorrupt(&err, a.db.path, debug.SetPanicOnFault(true))
	leaf, err := a.findLeaf(t, key)
	if err != nil {
		return err
	}
	pages := &a.file.pages
	if requestPage(pages.data[leaf.id*pages.pageSize:][:pages.pageSize]) {
		a.cold = coldProbes
	} else if a.cold > 0 {
		a.cold--
	}
	return nil
}
