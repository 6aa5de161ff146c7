// Package abort lets the caller of a two-way HTTP/2 stream abort it.
//
// A server reads the end of a request as "the caller has finished": a worker or a member then
// stops gracefully, and its attempts do not count. A caller that gives up must reset the stream
// instead. But net/http does not notice the end of a context while it waits for more of a request's
// body. And if the caller closes the body to wake it, net/http sends the regular end first.
package abort
