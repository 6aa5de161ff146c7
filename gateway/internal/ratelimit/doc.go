// Package ratelimit limits the requests per second from each client address. A [Limiter] is safe for concurrent use.
package ratelimit
