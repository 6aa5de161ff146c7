// Package history encodes and reads the events of a run's history.
//
// The replicated state machine uses the encoders, so their output must not change without a feature level. The
// functions that read the journal need a core.View, which the state machine does not have.
//
// The stable events of docs/guides/workflows/run-events.md are ordinary history events, so they cost the node nothing.
// A deleted run gets no event, because a later run may be using its stream by then, and that run's worker expects
// consecutive revisions.
package history
