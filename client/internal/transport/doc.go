// Package transport connects the Go client to one node: addresses, HTTP/2, TLS, tokens and Unix sockets.
//
// It knows nothing about leaders. Its errors say how to fix a connection, and [NeverSent] reports whether a failed
// request can have reached the node.
package transport
