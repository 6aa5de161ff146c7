// Package reasons has the failure reasons that one process writes and another recognizes.
//
// Hosts and nodes of different releases work together, so these strings must not change.
package reasons

// WorkerLost begins the reason of a nak that a host sends because its worker's connection has ended. The host's own
// connection to the leader stays open, so only this reason tells the leader that the event may have crashed the worker.
const WorkerLost = "the worker's connection has ended: "

// SubscriptionsBehind is the message with which the leader refuses a call until it has loaded a change of a
// subscription. The call has had no effect, so the node that received it tries again.
const SubscriptionsBehind = "the leader has not come to the last change of a subscription yet; ask it again"
