package encode

import (
	"fmt"
	"maps"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// CheckOpCount fails if no node accepts a commit with so many operations.
func CheckOpCount(count int) error {
	if limit := event.DefaultLimits().Ops; count > limit {
		return event.TooLarge("operations of a commit", int64(count), int64(limit))
	}
	return nil
}

// CheckCommitSize fails if no node accepts a commit whose encoded operations have this size in bytes.
func CheckCommitSize(size int) error {
	if limit := event.DefaultLimits().Commit; size+wire.MaxCommitHead > limit {
		return event.TooLarge("commit in bytes", int64(size+wire.MaxCommitHead), int64(limit))
	}
	return nil
}

// OpError returns the error of a commit with count operations, of which the one at index is invalid.
func OpError(index, count int, err error) error {
	if count == 1 {
		return err
	}
	return fmt.Errorf("check operation %d: %w", index, err)
}

// WithKind sets the event's kind attribute, unless it is already set.
func WithKind(e event.Event, kind string) event.Event {
	if _, ok := e.Extensions[event.AttrKind]; ok {
		return e
	}
	extensions := maps.Clone(e.Extensions)
	if extensions == nil {
		extensions = make(map[string]event.Value, 1)
	}
	extensions[event.AttrKind] = event.String(kind)
	e.Extensions = extensions
	return e
}
