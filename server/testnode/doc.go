// Package testnode starts a temporary node on virtual time, for tests of workflows in any language.
//
// It is a real node with the whole API, so tests use the ordinary clients. It listens on the
// loopback interface, and its data lasts until Close. Package server/virtual has its clock.
package testnode
