// Package ws is the server's end of a WebSocket, with limits for untrusted clients.
//
// A connection holds at most one message in each direction, and has no goroutine of its own. It sends a
// ping every 25 s, which also keeps proxies from closing it. It breaks in these cases:
//
//   - The client sends neither a message nor a pong for 60 s. Only the time within Read counts, because
//     nobody reads a pong while the caller is busy.
//   - The client does not take a message within 30 s.
//   - A message is too large, or a text is not UTF-8.
//
// Messages are not compressed: a compressor costs far more memory than an idle connection.
//
// One goroutine at a time may call Read. Write and Close are safe for concurrent use.
package ws
