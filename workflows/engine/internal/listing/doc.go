// Package listing finds the runs that match a filter, one page at a time.
//
// A Lister parses the filter, chooses an index (plan.go), and tests each run that the index names (filter.go). It
// only reads a view.
package listing
