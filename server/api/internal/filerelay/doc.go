// Package filerelay passes the pieces of uploaded files from the gateway that holds them to the handler that reads them.
// A [Relay] lives in the leader's memory, and is safe for concurrent use.
//
// Handlers cannot reach gateways, because both are only clients of the cluster. So the gateway waits in Offer, the
// handler names a piece in Read, and the leader joins the two calls. A file does not change, so after any failure each
// side only repeats its call. A tunnel would have to start its sequence of messages again for each attempt and each
// gateway. The cost is that all files pass through the leader, with two calls for each piece.
package filerelay
