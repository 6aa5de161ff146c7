// Package blobs is the state machine of blobs: immutable bytes that are too large for an event.
//
// The bytes travel in chunks of 256 KiB, and lie in the journal. So replication, backups, the archive and erasures need no
// code of their own. Package log hides chunks from every reader, and spares them from retention rules and purges of streams.
// Only a purge by position deletes them. The machine pins the position before its oldest chunk, which stops the limits of
// the whole journal.
//
// A put is an upload that collects chunks, and an operation that turns the upload's row into a blob's row. So a blob is
// whole or absent after any crash. Every operation may be repeated.
//
// Only nodes propose the operations (propose.go), after the API has checked the caller's permissions. So each operation
// is alone in its commit, as a purge requires, and no caller can evade the pacing of chunks.
//
// # Rows
//
// BE8 and BE4 are big-endian integers of 8 and 4 bytes.
//
//	b | id                       a blob, see entry
//	u | name | / | key           an upload, see entry
//	c | BE8 number | BE4 index   a chunk of the entry with that number: uvarint position of its first record, uvarint size
//	o | BE8 floor | BE8 number   the entries by age: the name
//	r | run id | 0 | id          the blobs that live as long as a run
//	h | BE8 number | run id      the same, by blob
//	n | BE8 number | BE8 origin  a Claim of the entry with that number: the ancestors
//	t                            see totals
//
// # Reasons
//
// A second store could let a restore bring back a reference without its blob. Rules skip chunks, because one lasting
// blob would otherwise hold a rule for ever. The client names its upload, because a number from the cluster would make
// a repeated Begin reserve the quota twice.
//
// A blob that is named after a generated run id gets another name (Store.Rename). Its upload keeps the name of the put, so
// that no client needs to know the rule. Its claim records that name too, so that the erasure of an owner finds the blob.
//
// Apply does not hash, because chunks arrive in any order. The writer computes the digest and each reader checks it, so
// a writer that lies can spoil only blobs that it may also delete. Each node has few chunks under way, because small
// commits wait behind all earlier bytes in the Raft log; see consensus/internal/pacing.
package blobs
