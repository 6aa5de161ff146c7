// Package driver plays the scenarios of the conformance suite against a program, for
// `edri workflow conform`. sdk/conformance/README.md is the specification.
//
//	program ◀──▶ proxy (package tap) ◀──▶ temporary node ◀── client that starts runs and judges them
//
// Each mode has its own node and program. Scenarios are played one after the other, since they
// share the node's clock.
//
// No verdict depends on the speed of the machine, within the patience of a play. While a program
// reconnects, the leader keeps its runs however long that takes.
package driver
