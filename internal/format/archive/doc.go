// Package archive is the format of an archive: the objects that a leader writes to a folder or a
// bucket, and from which a cluster is restored to any time. No object ever changes.
//
// # Names
//
// There is no manifest. The names say enough, so one list gives a Catalog.
//
//	EPOCH/entries/INDEX-TERM-ID-FIRST-POSITION-STAMP               Raft entries FIRST to INDEX
//	EPOCH/segments/INDEX-TERM-ID-POSITION-DIGEST-ERASED-SUM.PIECE  a packed segment of the journal
//	EPOCH/bases/INDEX-TERM-ID-POSITION-STAMP-ERASURE.PIECE         a backup without the archived segments
//	EPOCH/marks/INDEX-TERM-ID-NEXT                                 the epoch NEXT has taken over
//	EPOCH/keep/INDEX-NANOSECONDS                                   the time to keep; only package keeper uses it
//
// ID is random, so no name is used twice. A name of another form belongs to somebody else.
//
// # Pieces
//
// Segments and bases keep their own formats, with their own versions and checksums. They are cut
// into pieces of 16 MiB. PIECE is a piece's number, from 0. The last piece is written last, and adds
// the size of the whole file: .000000, .000001, .000002-40000000.
//
// A base names each archived segment as an earlier backup, with the ID and the text of its Name.
// If that file is lost, a twin takes its place; see Name.IsTwin.
//
// # Entries
//
//	offset  bytes
//	     0      8  "edrient" and the version of the format, 1
//	     8      n  an S2 stream; for each entry its type in one byte, its term and
//	               the length of its data as uvarints, and the data
//	   8+n      8  the index of the state hash, big-endian; 0: there is none
//	  16+n      8  the state hash
//	  24+n     32  SHA-256 of all bytes before it, and then of the name
//
// The checksum covers the name, so an object of another cluster or index is refused. Entries of
// every type are there, so a missing index always means a loss. Two objects may overlap.
//
// # Encryption
//
// The name of an encrypted file ends with -KEY, the id of its key, before any piece number. Encrypted entries
// end with -KEY-BYTES. Each object is a separate age file, and all sizes in names are sizes before
// encryption. Marks have no data, and are never encrypted. See Encrypted.
//
// A writer or reader is for one goroutine. No error of this package is an error of package store.
package archive
