package blobs

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

// Claim names the run after which a blob was named during a put. It tells the blob's owner, even after that run is gone.
// Runs of several owners may have the same id and put the same bytes, so a blob may have several claims.
type Claim struct {
	Origin    uint64   // the number of the run that began the work; 0 if no run had the name
	Ancestors []string // the ids of the runs above that run, and the name of the put if the blob has another
}

func (e *entry) claimKey(origin uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte(kindClaim), e.number), origin)
}

// claim adds a claim. It keeps an earlier one of the same run, which may name ancestors that are deleted by now.
func (e *entry) claim(tx *core.Tx, c Claim) error {
	key := e.claimKey(c.Origin)
	row, err := tx.Get(key)
	if c.Origin != 0 && row == nil && err == nil {
		tx.Put(key, wire.AppendText([]byte{rowVersion}, strings.Join(c.Ancestors, "\n"))) // no id has a control character
	}
	return err
}

// readClaims returns at most limit claims of an entry.
func readClaims(t table, e *entry, limit int) (claims []Claim, _ error) {
	it := t.Scan(e.claimKey(0), (&entry{number: e.number + 1}).claimKey(0), false)
	defer it.Close()
	for len(claims) < limit && it.Next() {
		key, r := it.Key(), wire.ReadRow(it.Value())
		r.Version(rowVersion)
		ancestors := strings.FieldsFunc(string(r.Text()), func(c rune) bool { return c == '\n' })
		if err := r.Done(store.ErrCorrupt, "row of a blob's claim"); err != nil {
			return nil, err
		}
		claims = append(claims, Claim{binary.BigEndian.Uint64(key[len(key)-8:]), ancestors})
	}
	return claims, it.Err()
}

// firstClaim returns the zero Claim if an entry has none. An upload has at most one.
func firstClaim(t table, e *entry) (Claim, error) {
	claims, err := readClaims(t, e, 1)
	if len(claims) == 0 {
		return Claim{}, err
	}
	return claims[0], err
}

// deleteOrRelease applies Store.Delete and Store.Release.
func (m *Machine) deleteOrRelease(tx *core.Tx, o *op) error {
	e, err := readEntry(tx, o.blobKey())
	if e == nil || err != nil {
		return err
	}
	if o.origin == 0 {
		return m.delete(tx, e)
	}
	claims, err := readClaims(tx, e, 2)
	if len(claims) == 1 && claims[0].Origin == o.origin && err == nil {
		return m.delete(tx, e)
	}
	tx.Delete(e.claimKey(o.origin))
	return err
}
