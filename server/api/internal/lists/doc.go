// Package lists has the limits and cursors of paged lists, and leaves out the names that a caller may not read.
package lists
