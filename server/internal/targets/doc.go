// Package targets makes a node a member of every subscription that has a target.
//
// A member pushes each event to a URL, or starts or signals a run (runs.go). It has the current rights of the target's
// maker, who is the principal that sent the target.
//
// A change of another setting keeps the maker. Otherwise an administrator who raises ack_wait would let the receiver's
// answers write everywhere. A secret needs its own permission, use, because a caller could otherwise have any key sign
// events of the caller's choice. Apply does not start or signal these runs itself, because that would need its own
// retries and dead letters.
package targets
