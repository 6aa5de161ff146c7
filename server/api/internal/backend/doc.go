// Package backend is the node as the handlers of the API use it.
//
// A [Service] submits commits, waits until a read is fresh enough, and finds the leader.
// It also has the state that requests share, and is safe for concurrent use.
package backend
