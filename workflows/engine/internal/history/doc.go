// Package history encodes and reads the events of a run's history.
//
// Apply uses the encoders, so their bytes must not change without a feature level. The functions that read the
// journal need a core.View, which apply does not have.
package history
