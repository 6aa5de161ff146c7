// Package auth identifies the caller of a request, and checks its rights and rate limits.
//
// [Identify] puts a [Caller] into the request's context. [Guard] checks the [Need] of a procedure before
// the handler runs, and again while the call waits. This package cannot commit or call a handler.
package auth
