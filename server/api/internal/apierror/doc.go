// Package apierror maps edri's errors to the statuses and bodies of gRPC, Connect and plain HTTP.
package apierror
