// Package rpcerr converts the errors of remote calls to edri's error codes.
//
// It also decides whether a failed call may be retried, and whether it may have taken effect.
package rpcerr
