// Package rpc turns handlers into served procedures.
//
// It has the [Table] of procedures, passes calls on to the leader, runs two-way streams, and limits the size of answers.
package rpc
