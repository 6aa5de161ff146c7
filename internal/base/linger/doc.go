// Package linger lets an HTTP/1 client finish its request after the server has refused it.
//
// If a handler leaves a large body unread, net/http closes the connection, and the system resets it. A
// client that sends its whole body before it reads, such as Python's urllib, then never sees the answer.
//
// So the server sends the complete refusal first, for clients that read while they send. Then it
// discards the rest of the body, up to MaxBytes and until the connection's read deadline.
package linger
