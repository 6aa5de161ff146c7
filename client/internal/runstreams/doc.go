// Package runstreams has the client's two streams for workflows: a worker's session, and waits for the ends of runs.
//
// Neither stream reconnects. After a failure, the caller opens a new stream.
package runstreams
