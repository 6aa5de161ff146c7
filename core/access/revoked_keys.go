package access

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Key is the SHA-256 of a certificate's RawSubjectPublicKeyInfo.
type Key = [32]byte

// MaxRevoked is how many keys can be revoked.
const MaxRevoked = 10_000

// RevokedKey is a public key whose certificates are refused.
type RevokedKey struct {
	Key  Key
	Name string    // for people
	At   time.Time // when it was revoked
}

// Revoked reports whether certificates of a key are refused. Any goroutine may call it at any
// time.
func (a *Access) Revoked(key Key) bool { return a.known.Load().revoked[key] }

// RevokedKeys lists the keys whose certificates are refused, in the order of their bytes.
func RevokedKeys(v *core.View) (list []RevokedKey, err error) {
	err = rowsOf(v, kindRevoked, func(key, row []byte) error {
		k, err := parseRevoked(key, row)
		list = append(list, k)
		return err
	})
	return list, err
}

// revokeOp is operation 94:
//
//	1 SHA-256 of the key, 2 name, 3 whether the key is taken off the list
type revokeOp struct {
	key, name []byte
	restore   bool
}

func (o *revokeOp) encode() []byte {
	b := wire.AppendBytes(nil, 1, o.key)
	b = wire.AppendBytes(b, 2, o.name)
	return wire.AppendBool(b, 3, o.restore)
}

func decodeRevoke(b []byte) (o revokeOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.key)
		case 2:
			f.SetBytes(&o.name)
		case 3:
			f.SetBool(&o.restore)
		default:
			f.Unknown()
		}
	}
	if f.Err() == nil && len(o.key) != len(Key{}) {
		return o, fmt.Errorf("%w: a key of %d bytes", wire.ErrMalformed, len(o.key))
	}
	return o, f.Err()
}

// revoke executes operation 94.
func revoke(tx *core.Tx, o revokeOp) ([]byte, error) {
	at, key := kindRevoked.key(string(o.key)), Key(o.key)
	row, err := tx.Get(at)
	switch {
	case err != nil:
		return nil, err
	case o.restore && row == nil:
		return nil, event.Errorf(event.CodeNotFound, "key %x is not revoked", o.key)
	case o.restore:
		var k RevokedKey
		if k, err = parseRevoked(o.key, row); err == nil {
			o.name, err = []byte(k.Name), remove(tx, at)
		}
	default:
		err = put(tx, at, row == nil, appendRevoked(nil, tx.Stamp(), o.name))
	}
	if err != nil {
		return nil, err
	}
	revoked := !o.restore
	if revoked {
		tx.Forbid(core.Rights)
	}
	note(tx, func(next *known) { next.revoked = with(next.revoked, key, revoked, revoked) })
	return nil, auditKey(tx, o)
}

// appendRevoked appends the row of a revoked key:
//
//	1 version | BE8 stamp of the entry that revoked it | name
func appendRevoked(dst []byte, stamp int64, name []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, rowVersion), uint64(stamp))
	return append(dst, name...)
}

func parseRevoked(key, row []byte) (RevokedKey, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	k := RevokedKey{At: time.Unix(0, int64(r.BE8()))}
	k.Name = string(r.Rest())
	if len(key) != len(k.Key) {
		r.Fail()
	} else {
		k.Key = Key(key)
	}
	return k, r.Done(errRow, "revoked key")
}
