// Package pacing lets bulk writes, such as the chunks of blobs, give way to small commits.
//
// A small commit waits behind all earlier bytes in the Raft log, and behind the flushes on its disk. So while there are
// small commits, a node has two bulk writes under way, for only half of the time. Without small commits it has eight, which
// keeps the disks busy.
//
// Fewer writes alone would not be enough. They still saturate a disk whose bandwidth is capped, as is usual in a cloud, and
// such a disk then stalls every sync.
package pacing
