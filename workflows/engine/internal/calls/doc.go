// Package calls sends the requests of runs through the router, and remembers which requests are attempts of the
// same call.
//
// It runs in apply, and changes only the runs that it is given.
package calls
