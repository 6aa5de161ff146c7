// Package filerelay passes the pieces of uploaded files from the gateway that holds them to the handler that reads them.
// A [Relay] lives in the leader's memory, and is safe for concurrent use.
package filerelay
