// Package certs creates, renews and describes the folders of certificates of a cluster. It is the
// work behind 'edri certs', which keeps the flags and the output. Package pki makes the keys and
// writes the files.
//
// Each function checks all of its input before it changes a file. A mistake in the arguments is
// a cli.UsageError.
package certs
