// Package calls sends the requests of runs through the router, and remembers which requests are attempts of the
// same call.
//
// A call is a request together with its retries, which share one answer. This package runs inside the replicated state
// machine, and changes only the runs that it is given.
package calls
