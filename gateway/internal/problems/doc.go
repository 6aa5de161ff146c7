// Package problems maps errors to HTTP statuses and to the problem details of RFC 9457.
// It decides which part of an error a client may see.
package problems
