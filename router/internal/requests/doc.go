// Package requests applies the operations on requests, their responses and idempotency keys. It groups a request with
// its retries (call.go), and lets only one linked cluster handle a request (forward.go).
//
// A request is delivered like any other event. Package deliveries calls this package when it settles a request or gives
// it up.
//
// An idempotency key guards a whole commit. The deduplication window would not do: the copies of a form have different
// event ids, and a busy cluster's window lasts only seconds. Keys are stored by principal, so that nobody learns of
// another caller's request by guessing keys. All nodes count as one principal, because a browser may retry at the
// gateway of another node.
package requests
