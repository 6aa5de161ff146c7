// Package clustertime estimates the cluster's time in a worker.
//
// The zero [Clock] is ready, and is safe for concurrent use.
package clustertime
