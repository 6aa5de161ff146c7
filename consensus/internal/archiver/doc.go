// Package archiver uploads a cluster's data to the archive, its continuous backup. Package archive defines the format.
// A base is a backup to which a restore applies the later Raft entries. A segment's row is the record in the replicated
// state that names the segment's object in the archive.
//
// Every node runs an Archiver. On the leader it runs a Term, which lists the archive and then works on three
// goroutines. One uploads entries (entries.go). The second uploads segments and bases in turn (segments.go, base_backups.go),
// so no segment is uploaded while a base is taken. The third checks and deletes objects (verify_and_delete.go).
//
// The leader sends its Progress in the status message that nodes exchange every second. From that message, the other
// nodes learn which entries they may delete. They also learn the name of an object, which they read to check that they
// use the same archive (probe.go). A node that knows no leader uploads its own last entries (without_leader.go).
//
// # Invariants
//
//  1. Only applied entries are uploaded. So the objects that a deposed leader writes are still correct.
//  2. The last piece of a base is uploaded only after all earlier entries are uploaded or lost. So a new leader needs
//     to look only at the entries after the newest base.
//  3. A write counts as archived when a base and an unbroken chain of entries lead to it.
//  4. No write waits for this package or fails because of it. A failed step is retried. If it fails for a minute, there
//     is an alarm.
//  5. An object is read from the journal's file, or from a temporary file. Only an encrypted object is
//     held in memory, during its upload.
//  6. A base and the segments that it names have the same key. So an old key is needed only until
//     its last base expires.
//
// # Encryption
//
// An object's name has the id of its key, because age cannot tell a wrong key from a damaged header. Nodes have the
// secret key, because the leader reads a base before it deletes an older base, and new nodes download segments. After a
// change of the key, the history is uploaded again, or an old key could never be retired. A leader that lacks the
// archive's key stops uploading, so that an outdated configuration cannot upload the history unencrypted.
//
// Releases without encryption ignore the encrypted objects, and their restore would end early and report success. So a
// node that starts to encrypt an existing archive first writes an empty object that these releases take for entries
// after a gap. That object is never deleted.
package archiver
