// Package sse writes the history as server-sent events. Nodes and gateways share it, so a browser gets
// the same messages and ids from both.
//
//	retry: 2500          the greeting: when to reconnect, and the place so far
//	id: EPOCH-POSITION
//
//	id: EPOCH-POSITION   an event
//	data: {…}
//
//	event: reset         events before this id may be missing
//	id: EPOCH-POSITION
//	data: compacted
package sse
