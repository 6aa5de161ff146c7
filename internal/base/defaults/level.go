package defaults

import "github.com/edri-io/edri/event"

// LevelError says that a cluster's feature level is too low for the declared defaults. Its code is invalid.
// A client's call fails with it, and a worker waits until the level has risen.
type LevelError struct {
	Declared    Version
	Needed, Has uint32
}

// Error names both levels and the remedy.
func (e *LevelError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the error as an *event.Error.
func (e *LevelError) Unwrap() error {
	return event.Errorf(event.CodeInvalid,
		"the defaults %q need feature level %d, but the cluster has level %d: upgrade all nodes and let the level rise, or remove the declaration",
		e.Declared, e.Needed, e.Has)
}
