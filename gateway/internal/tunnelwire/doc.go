// Package tunnelwire encodes and decodes the messages of a tunnel between a gateway and its client.
// It has the numbered WebSocket subprotocol, server-sent events and posted frames, and does no I/O.
package tunnelwire
