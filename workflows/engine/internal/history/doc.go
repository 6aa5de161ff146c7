// Package history encodes and reads the events of a run's history.
//
// The replicated state machine uses the encoders, so their output must not change without a feature level. The
// functions that read the journal need a core.View, which the state machine does not have.
package history
