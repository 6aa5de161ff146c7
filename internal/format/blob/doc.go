// Package blob has the references, options and limits of blobs, on which nodes and SDKs agree.
//
// A blob is up to 1 GiB of immutable bytes. Its id is the name that the caller has chosen, a slash, and the SHA-256 of
// the bytes. A reference holds nothing random, so a step that runs again returns the same result.
package blob
