// Package freshpos marks a call that attaches to a request by a position which the caller has just learned.
//
// A restored cluster refuses a position without its epoch, because it may be that of a lost request. Gateways and links
// get their positions from the cluster as it is now, so they want the request that has the position, whatever its epoch.
package freshpos
