package store

import "hash/maphash"

// absentKeys remembers some keys that one state of the file lacks. Apply asks for the same few again and
// again, such as the row of a feature that nobody uses. Each such search also checks two other rows.
//
// Rows that exist are not remembered, so that each read of them checks their checksum.
type absentKeys [64]absentKey

type absentKey struct {
	table Table
	size  uint8 // 0: the slot is empty, and no row has an empty key
	key   [maxAbsentKey]byte
}

const maxAbsentKey = 60

var absentSeed = maphash.MakeSeed()

// slot returns the one place where a key may be remembered.
func (a *absentKeys) slot(key []byte) *absentKey {
	return &a[maphash.Bytes(absentSeed, key)%uint64(len(a))]
}

func (k *absentKey) is(t Table, key []byte) bool {
	return k.table == t && string(k.key[:k.size]) == string(key)
}

func (k *absentKey) set(t Table, key []byte) {
	if len(key) <= maxAbsentKey {
		k.table, k.size = t, uint8(copy(k.key[:], key))
	}
}
