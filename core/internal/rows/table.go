package rows

import (
	"bytes"

	"github.com/edri-io/edri/store"
)

// Table gives apply access to one table. It sees the changes that readers cannot see yet.
type Table struct {
	tx   *store.Tx
	hash *Hash
	id   store.Table
}

// NewTable returns the table with the given number, as the transaction sees it.
func NewTable(tx *store.Tx, hash *Hash, id store.Table) Table { return Table{tx, hash, id} }

// Get returns the value of a key, or nil. The value is valid until the next change.
func (t Table) Get(key []byte) ([]byte, error) { return t.tx.Get(t.id, key) }

// Scan iterates over the keys in [lo, hi). A nil bound means no limit.
func (t Table) Scan(lo, hi []byte, reverse bool) *store.Iterator {
	return t.tx.Scan(t.id, lo, hi, reverse)
}

// Keys returns all keys. Use it only for small tables.
func (t Table) Keys() (keys [][]byte, err error) {
	it := t.Scan(nil, nil, false)
	defer it.Close()
	for it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	return keys, it.Err()
}

// Put writes a row, and adds the change to the hash that nodes compare.
func (t Table) Put(key, value []byte) {
	t.hash.Row(t.id, key, value, false)
	t.tx.Put(t.id, key, value)
}

// Delete deletes a row, and adds the change to the hash that nodes compare.
func (t Table) Delete(key []byte) {
	t.hash.Row(t.id, key, nil, true)
	t.tx.Delete(t.id, key)
}

// PutUnhashed writes a row that follows from hashed values; see Hash.
func (t Table) PutUnhashed(key, value []byte) { t.tx.Put(t.id, key, value) }

// DeleteUnhashed deletes a row whose absence follows from hashed values; see Hash.
func (t Table) DeleteUnhashed(key []byte) { t.tx.Delete(t.id, key) }

// Prefetch starts to load a row from the disk.
func (t Table) Prefetch(key []byte) { t.tx.Prefetch(t.id, key) }
