// Package pointer finds values in JSON by pointers (RFC 6901), for ordering keys and the ids of runs.
package pointer
