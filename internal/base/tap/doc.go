// Package tap is a proxy between workers and a node, which shows a test each message before it
// passes. The test can cause a fault at exactly that message.
//
// A message is a line of the host protocol on a WebSocket, or a DATA frame of HTTP/2 without TLS,
// as workers in Go send them. Pings of the host protocol are no messages. Other traffic passes
// unseen.
//
// Each connection has one goroutine for each direction. Close waits for all of them.
package tap
