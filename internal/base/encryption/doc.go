// Package encryption encrypts backups and the objects of an archive in the age format.
//
// All cryptography is in filippo.io/age. This package adds a list of keys with short ids, and tells a
// missing key from damage and from a failed read. Each file has one X25519 recipient, so the size of its
// content determines its encrypted size. The age program can decrypt each file.
//
// Any goroutine may use Keys. A reader or a writer is for one goroutine.
package encryption
