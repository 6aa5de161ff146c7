// Package testnode starts a temporary node on virtual time, for tests of workflows in any language.
//
// It is a real node with the whole API, so tests use the ordinary clients. It listens on the
// loopback interface, and its data lasts until Close. Package server/virtual has its clock.
//
// The in-memory cluster of package workflowstest would not do for other languages. It would need a second client in
// each SDK, and steps and handlers could not use keys, streams or schedules. The node's state says whether work is out,
// because counting the host's turns would miss the moments between a commit and the next turn.
package testnode
