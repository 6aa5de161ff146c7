// Package datadir manages the layout of a node's data directory: the node's identity, the generations of state and
// journal, and the quarantine for damaged files. It does not open the state.
package datadir
