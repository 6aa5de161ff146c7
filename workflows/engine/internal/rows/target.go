package rows

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Target names a run: an id and, unless 0, its number.
type Target struct {
	ID     []byte
	Number uint64
}

// Named returns the run that an operation names.
func (t Target) Named() Target { return t }

// Field takes one of the fields that every operation on a run begins with.
func (t *Target) Field(f *wire.Fields) bool {
	switch f.Number {
	case 1:
		f.SetBytes(&t.ID)
	case 2:
		f.SetUint64(&t.Number)
	default:
		return false
	}
	return true
}

func NoRun(t Target) *event.Error {
	if t.Number == 0 {
		return event.Errorf(event.CodeNotFound, "there is no run %s", t.ID)
	}
	return event.Errorf(event.CodeNotFound, "there is no run %s/%d", t.ID, t.Number)
}
