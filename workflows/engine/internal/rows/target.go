package rows

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// Target names a run by its id and its number. Number 0 means the latest run with the id.
type Target struct {
	ID     []byte
	Number uint64
	// Follow means the last successor of that run, if it has any.
	Follow bool
}

// Named returns the run that an operation names.
func (t Target) Named() Target { return t }

// Field decodes the current protobuf field if it is the run's id or number, and reports whether it did.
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

// NoRun returns the not_found error for a run.
func NoRun(t Target) *event.Error {
	if t.Number == 0 {
		return event.Errorf(event.CodeNotFound, "there is no run %s", t.ID)
	}
	return event.Errorf(event.CodeNotFound, "there is no run %s/%d", t.ID, t.Number)
}
