package rows

import (
	"crypto/sha256"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Former is what a subscription selected until it was deleted or got another filter. The stored layout is:
//
//	version | Converts | text Except | config
type Former struct {
	Meaning WhereMeaning
	Config  []byte // an edri.v1.SubscriptionConfig with only the filter, the streams and the where condition
}

// PutFormer stores a subscription's filter that ends now, and returns the key of its row.
func PutFormer(tx *core.Tx, f Former) []byte {
	row := []byte{Version, 0}
	if f.Meaning.Converts {
		row[1] = 1
	}
	row = append(wire.AppendText(row, f.Meaning.Except), f.Config...)
	sum := sha256.Sum256(row)
	key := append(NumberKey(KindFormer, uint64(tx.Position())), sum[:16]...)
	tx.Put(key, row)
	return key
}

// AnyFormer reports whether the test holds for a filter that has ended after the event at p was appended.
func AnyFormer(v *core.View, p event.Position, test func(Former) (bool, error)) (bool, error) {
	it := v.Scan(Table, NumberKey(KindFormer, uint64(p)), []byte{KindFormer + 1}, false)
	defer it.Close()
	for it.Next() {
		r := wire.ReadRow(it.Value())
		r.Version(Version)
		f := Former{WhereMeaning{Converts: r.Byte() == 1, Except: string(r.Text())}, r.Rest()}
		if err := r.Done(ErrCorrupt, "former filter"); err != nil {
			return false, err
		}
		if holds, err := test(f); holds || err != nil {
			return holds, err
		}
	}
	return false, it.Err()
}
