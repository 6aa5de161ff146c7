// Package requests applies the operations on requests, their responses and idempotency keys. It groups a request with
// its retries (call.go), and lets only one linked cluster handle a request (forward.go).
//
// A request is delivered like any other event. Package deliveries calls this package when it settles a request or gives
// it up.
package requests
