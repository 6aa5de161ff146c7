// Package search finds and counts events for the console, over as many requests as that takes.
//
// [Events] reads one page of hits within a bounded span. A [Table] keeps longer searches between their requests, and a
// Tally counts their hits by time and by group.
package search
