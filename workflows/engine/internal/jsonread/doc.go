// Package jsonread reads JSON with the same result in every version of Go.
//
// Histories and inboxes contain JSON, and the engine passes most of it on unchanged. Some parts affect the state:
// attributes, the match of a wait, event data, update ids, and the signals that a reset keeps. The engine reads these
// parts with this package and writes its own error messages, so that nodes built with different Go versions agree.
package jsonread
