// Package spool keeps uploads on disk until their handlers have read them.
//
// A spool has a quota, and leaves a reserve of its disk free, because a node may share that disk. It
// counts the bytes as they arrive, so a client cannot hold space by announcing a body that it never sends.
//
// A client can get the answer to an upload a moment before its file is closed, for example from another
// gateway, and then send its next upload. So a write that does not fit beside other files waits for
// [Spool.Patience], and for as long as the system needs to free a closed file. Then it fails with [ErrFull].
// A file that already has bytes fails as soon as another one waits too, because it may hold the room that
// the other one needs.
//
// A file's name is random, and is removed as soon as the file is open. So a killed gateway leaves nothing
// behind, and several gateways can share a folder. Nothing is synced: after a crash the client sends its
// files again.
//
// A Spool is safe for concurrent use. A File has one writer, and afterwards any number of readers.
package spool
