// Package backup is the format of a backup: one file that holds the state of a
// cluster and its journal at one position, or, if it is incremental, only the parts
// that earlier backups lack.
//
// # Why a format of its own
//
// A node writes a backup as a stream, often over the network, and reads each of its files only once. So values that are
// known only at the end, such as digests, are stored at the end. A backup may be read years later, and is treated as
// untrusted input. A SHA-256 covers every byte, sizes are checked before they are used, and no name in a backup is ever
// used as a file name.
//
// # The file
//
//	offset  bytes
//	     0      8  "edribak" and the version of the format, 1
//	     8         the parts, one after the other: first the state file, then
//	               segments in the order of their positions, as bbolt files
//	     m      n  the manifest: lines of JSON, the first one a Head, then one
//	               Segment for each segment of the history
//	   m+n      8  n, big endian
//	 m+n+8     32  SHA-256 of all that precedes
//	m+n+40      8  "edriend" and the version of the format, 1
//
// The state file reflects one index of the Raft log. The last segment may contain later events. They are cut off when
// the restored data is opened, as after a crash.
//
// An encrypted backup is the same content, encrypted in the file format of the tool age.
//
// # Incremental backups
//
// A sealed segment is identified by its digest (package log), which is the same on all nodes. The manifest lists all
// segments. If a segment is stored in an earlier backup, its line has the id of that backup. The Head names all
// required earlier backups, so that a restore can say which are missing.
//
// # Checks
//
// Open checks only the header, the trailer and the manifest, which is quick. Verify reads everything. It checks the
// digests of the file and of each part. Within the parts it checks each page, each row's checksum and each segment's
// digest, and that positions have no gap. So a backup of damaged files does not pass.
//
// A backup file never changes, so many readers may open it at once. A Writer or a File is not safe for concurrent use.
//
// # Taking a backup
//
// The node sends staged copies, so that a slow reader delays neither retention nor the reuse of pages. The receiver
// reads its file back and verifies it before it gives the file its name. That checks the copy itself, and costs the
// nodes nothing. A backup goes on if its audit event cannot be committed, because operators need a backup most when the
// majority is lost.
package backup
