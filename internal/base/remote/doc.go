// Package remote tells callers apart by their addresses, for limits that each of them has.
package remote
