// Package blob implements `edri blob`, which stores, reads, lists and deletes blobs, and sets their quota.
package blob
