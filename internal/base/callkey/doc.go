// Package callkey gives an idempotency key to a call whose message has no field for one.
//
// The console uses it for a seek and for the creation of a token. The client sends the key in a header, and the node
// begins the call's commit with the operation once.
package callkey
