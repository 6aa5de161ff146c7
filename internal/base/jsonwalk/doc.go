// Package jsonwalk measures JSON texts without building their values.
//
// It uses the standard library, whose results may change with the version of Go. So apply does not call it.
package jsonwalk
