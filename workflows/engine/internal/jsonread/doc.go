// Package jsonread reads JSON with the same result in every version of Go.
//
// Histories and inboxes are JSON, most of which the machine hands on as it came. It reads the
// parts that decide something (attributes, the match of a wait and the event's data, ids of
// updates, signals that a reset takes along) with its own reader, and refuses them in its own
// words: nodes that were built with different versions of Go must come to the same result.
package jsonread
