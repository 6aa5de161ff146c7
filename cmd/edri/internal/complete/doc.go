// Package complete lets a shell complete the names of streams, subscriptions, runs and other objects of a
// cluster.
//
// It recognizes an argument by its name in the usage line, so most commands need no code for completion.
package complete
