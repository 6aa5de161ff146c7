// Package targets makes a node a member of every subscription that has a target.
//
// A member pushes each event to a URL, or starts or signals a run (runs.go). It has the current rights of the target's
// maker, who is the principal that defined it last.
package targets
