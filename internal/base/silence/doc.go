// Package silence closes connections on which no byte arrives.
//
// net/http closes an HTTP/2 connection if the answer to a ping is late, even while data arrives. On a slow
// line that answer waits behind the data. So give net/http PingTimeout. Its pings then only make a quiet
// peer speak, and a Conn decides whether the peer is gone.
//
// All methods are safe for concurrent use. Conn.mu and Group.mu are never held together.
package silence
