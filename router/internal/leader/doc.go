// Package leader hands events out to the members of subscriptions. Package router describes the whole design.
//
// A Leader exists on every node. While the node leads, it runs a dispatcher, which has a queue for each subscription.
// Nothing here is replicated: the dispatcher proposes operations, and learns their effects through its inbox.
//
// The dispatcher takes an event through these files:
//
//	read_journal.go  reads the event, and match.go finds its queues
//	deliver.go       gives it to a member (member.go, fetch.go), in the order of its key (ordering.go)
//	lease.go         ends the delivery if it takes too long
//	admit.go         checks the member's result before it enters the Raft log
//	notes.go         updates the queue after the result is applied
//
// Each other job is a part with its own fields, which newDispatcher connects:
//
//	subscriptions.go      the queues, and which of them have work
//	cursor.go             commits how far each queue has scanned
//	cleanup.go            deletes rows that nobody needs
//	release_retention.go  ends the hold on retention of a subscription that lags too far
//	filter_changes.go     counts the events that a changed filter skips
//	warnings.go           raises alarms and logs warnings
//	forward.go            decides whether a request goes over a link
//	dead_requests.go      answers the requests that became dead letters
//	token.go              issues and checks the tokens of deliveries
//	effect_ids.go         gives each delivery its effect id
//	unrecorded.go         serves the requests that are not stored
//	await_handled.go      wakes the callers who wait for a subscription
//	fetch.go              completes fetches
//
// The tests of packages machine and views are here too, because they share one harness with the tests of the
// dispatcher.
//
// An unrecorded request is a delivery whose position is a number from 2^55 on, which no event reaches. So credits,
// leases, tokens and settlements need no second form. The event's type decides whether a request is recorded, so a type
// can change its kind without a change of programs. Only members that name the type are asked, because an observer's
// filter may select every type.
//
// The leader limits the memory of each node's pushes by withholding credits. The pushing node cannot do that, because
// it learns an event's size only when it has the event.
package leader
