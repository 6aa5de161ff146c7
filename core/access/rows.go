package access

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

const rowVersion = 1

// kind begins the key of a row.
type kind byte

const (
	kindCount   kind = 'n'
	kindRole    kind = 'r'
	kindBinding kind = 'b'
	kindToken   kind = 't'
	kindRevoked kind = 'x'
	kindPerson  kind = 'p'
	kindSession kind = 's'
	kindFormer  kind = 'f'
)

// limits says how many rows of a kind there may be.
var limits = map[kind]struct {
	what string
	most uint64
}{
	kindRole:    {"roles", MaxRoles},
	kindBinding: {"principals with roles", MaxBindings},
	kindToken:   {"tokens", MaxTokens},
	kindRevoked: {"revoked keys", MaxRevoked},
	kindPerson:  {"people who are locked out", MaxPeople}, // others make room, see putPerson
	kindSession: {"sessions of the console", MaxSessions}, // others make room, see beginSession
}

var errRow = fmt.Errorf("%w: row of the rights", store.ErrCorrupt)

// key returns the key of a row.
func (k kind) key(name string) []byte { return append([]byte{byte(k)}, name...) }

// put writes a row. One that is new must be within the limit of its kind.
func put(tx *core.Tx, key []byte, isNew bool, row []byte) error {
	if isNew {
		if err := count(tx, kind(key[0]), 1); err != nil {
			return err
		}
	}
	tx.Put(key, row)
	return nil
}

// remove deletes a row that is there.
func remove(tx *core.Tx, key []byte) error {
	tx.Delete(key)
	return count(tx, kind(key[0]), -1)
}

// count adds to the number of rows of a kind.
func count(tx *core.Tx, k kind, add int) error {
	key := kindCount.key(string(rune(k)))
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	n := uint64(0)
	if row != nil {
		r := wire.ReadRow(row)
		n = r.Uvarint()
		if err := r.Done(errRow, "number of rows"); err != nil {
			return err
		}
	}
	if limit := limits[k]; add > 0 && n >= limit.most {
		full := event.Errorf(event.CodeQuotaExceeded, "there are %d %s, the most there may be", n, limit.what)
		full.Size, full.Max = int64(n), int64(limit.most)
		return full
	}
	tx.Put(key, binary.AppendUvarint(nil, n+uint64(add)))
	return nil
}

// rowsOf calls f for each row of a kind in the order of their keys, which it is given without
// the kind.
func rowsOf(v *core.View, k kind, f func(key, row []byte) error) error {
	return rowsIn(viewKind(v, k), f)
}

func viewKind(v *core.View, k kind) *store.Iterator {
	return v.Scan(machineName, []byte{byte(k)}, []byte{byte(k) + 1}, false)
}

func scanKind(tx *core.Tx, k kind) *store.Iterator {
	return tx.Scan([]byte{byte(k)}, []byte{byte(k) + 1}, false)
}

func rowsIn(it *store.Iterator, f func(key, row []byte) error) error {
	defer it.Close()
	for it.Next() {
		if err := f(it.Key()[1:], it.Value()); err != nil {
			return err
		}
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read rights: %w", err)
	}
	return nil
}
