// Package limits has the sizes and timeouts that bound every request to a gateway.
package limits
