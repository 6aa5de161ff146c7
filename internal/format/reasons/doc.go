// Package reasons has the failure reasons that a host writes and the leader recognizes.
//
// Hosts and leaders of different releases work together, so these strings must not change.
package reasons

// WorkerLost begins the reason of a nak that a host sends because its worker's connection has ended. The host's own
// connection to the leader stays open, so only this reason tells the leader that the event may have crashed the worker.
const WorkerLost = "the worker's connection has ended: "
