package codec

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/internal/format/wire"
)

// Checked names something that commits are checked against: permissions or event types. Each has its own version
// number, called an edition.
type Checked int

// Commits are checked against the callers' permissions (Rights) and against the event types (Types).
const (
	Rights Checked = iota
	Types          // event types, see refusals.go
	checkedKinds
)

// Editions has the version numbers of the permissions and of the event types, indexed by Checked.
type Editions [checkedKinds]uint64

// Before reports whether any version number is lower than the corresponding number in the other list.
func (e *Editions) Before(other *Editions) bool {
	for i := range e {
		if e[i] < other[i] {
			return true
		}
	}
	return false
}

// Append appends each version number to dst as a uvarint.
func (e *Editions) Append(dst []byte) []byte {
	for _, v := range e {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

// ParseEditions decodes the version numbers that Editions.Append wrote. It also accepts the shorter lists that older
// versions write.
func ParseEditions(b []byte) (e Editions, err error) {
	r := wire.ReadRow(b)
	for i := 0; r.More(); i++ {
		if i == len(e) {
			return e, fmt.Errorf("%w: more than %d editions", wire.ErrMalformed, len(e))
		}
		e[i] = r.Uvarint()
	}
	return e, r.Done(wire.ErrMalformed, "editions")
}
