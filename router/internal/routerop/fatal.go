package routerop

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
)

// LeaderError makes an error fatal, so that it stops the node. It is for operations that the leader itself proposed.
// A plain *event.Error would only roll the operation back, and no client would see the failure.
func LeaderError(what string, err error) error {
	if errors.Is(err, wire.ErrMalformed) {
		return fmt.Errorf("%w: %s: %v", core.ErrUndecodable, what, err)
	}
	return fmt.Errorf("%s: %w", what, Fatal(err))
}

// Fatal hides an *event.Error from errors.As, so that the error stops the node instead of only failing the
// operation. errors.Is still sees the error.
func Fatal(err error) error { return fatalError{err} }

type fatalError struct{ error }

func (u fatalError) Is(target error) bool { return errors.Is(u.error, target) }
