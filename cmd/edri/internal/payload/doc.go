// Package payload reads event data, JSON inputs and key-value transactions from flags, files and standard
// input.
package payload
