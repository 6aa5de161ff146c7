// Package middleware calls a step's function or a handler inside the program's middleware.
//
// Middleware can fail the work, but cannot make it succeed. Otherwise a result that the function never
// returned would be committed.
package middleware
