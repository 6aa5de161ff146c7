// Package responses wakes a node's callers when the requests that they wait for have ended.
package responses
