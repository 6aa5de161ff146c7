// Package spool keeps uploads on disk until their handlers have read them.
//
// A spool has a quota, and leaves a reserve of its disk free, because a node may share that disk. It
// counts the bytes as they arrive, so a client cannot hold space by announcing a body that it never sends.
// A write that does not fit fails at once with [ErrFull], and never waits.
//
// A file's name is random, and is removed as soon as the file is open. So a killed gateway leaves nothing
// behind, and several gateways can share a folder. Nothing is synced: after a crash the client sends its
// files again.
//
// A Spool is safe for concurrent use. A File has one writer, and afterwards any number of readers.
package spool
