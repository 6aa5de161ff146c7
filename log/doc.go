// Package log keeps the journal: every event ever committed, in the order of
// positions, in files of its own, searchable by stream, type, subject, source,
// correlation id and time. (It has nothing to do with log messages.)
//
// # Layout
//
// Apply appends to memory and goes on; a flush makes records durable in the
// active segment, in one synced bbolt transaction; a full segment is sealed, a piece
// after each of the next flushes, and its records never change again. Then Pack compresses it.
// Where a segment ends follows from the records alone (Mark.Add), so that all nodes have the same.
//
//	journal/00000000000000000001.seg   sealed and packed, positions 1 …
//	journal/00000000000000812345.seg   sealed
//	journal/00000000000001620001.seg   active        | tail in memory
//	        |--------- posting lists ---------|------ signatures -----|
//
// The newest records, up to Config.RunBytes and those not flushed yet, are found by
// signatures: 20 bytes a record in memory, searched from end to end, 50,000 of them in
// 30 µs (comparing the records themselves takes 11 ms). All others are found by posting
// lists, which are written a run at a time: sorted first, so that pages are written
// once, in order and full. Putting the names of each flush into one tree instead was
// measured at 12 µs and 1,500 bytes written per event, against 1.4 µs and 14 bytes
// (flushes of 6,000 events in 10,000 streams; with a correlation id for each event 73
// µs and 3,700 bytes, against 15 µs and 82).
//
// # A segment file
//
//	bucket "header"    "segment" -> header (header.go)
//	bucket "records"   chunk rows (chunk.go, record.go), in a packed segment compressed (packed.go)
//	bucket R<lo><hi>   posting lists of the records lo-hi (run.go, builder.go, postings.go)
//	bucket M<lo><hi>   in a sealed segment instead: all of them merged (merge.go)
//
//	chunk row   key    first position, 8 bytes big endian
//	            value  xxh64 | record | record | …            at most 8,160 bytes
//	record             uvarint n | stamp i64 | uvarint revision | uvarint length, stream | event
//	posting row key    't' or 'n' | name | 0 | set of attributes | first position
//	            value  crc32c | uvarint count | uvarint last - first | uvarint distances
//
// An event's bytes are those that its producer sent; of an event only its header
// is looked at (event.ScanNames), for the indexes. The set of attributes says
// whose name it is: stream 1, subject 2, source 4, correlation 8, type 16; since a
// stream is by default called like its subject or source, one list then serves
// both. Type lists stand by themselves, so that a prefix of types goes through
// types only. A CRC-32C covers key and value of a posting row; a chunk row's hash
// covers its records and its position.
//
// A row ends where the next record would make it too long, however flushes came,
// so rows follow from the records alone. A segment's digest is made of them:
//
//	no rows      32 zeros
//	each row     SHA-256(digest of the rows before | first position | hash)
//
// It is carried on in memory and in the header as rows fill up, and so are the
// posting lists of the next run in memory: neither a run nor a seal reads records
// again. A record's bytes are gone through twice on their way to the disk, to find
// its names and to hash its row.
//
// Nodes name a sealed segment to each other by its first position and digest; a file
// that came from another node counts only after CheckSealed has read all of it.
//
// # Packed segments
//
// Each row is compressed by itself, so that one event costs one row to read, and keeps its key
// and hash. So the digest, and with it the segment's name, does not depend on whether a node has
// packed it. Pack writes a packed copy beside the file, reads it again whole and renames it over
// the file. Readers that have the plain file open finish in it.
//
// A file says the oldest version that reads it: 1 if it is plain, 2 if it is packed or its
// records have fields beside the event (record.go). Version 1 is written and read for ever.
//
// # Summaries
//
// A search in each sealed segment would make a query as slow as the history is long. So Summarize
// writes a Bloom filter of a segment's names and types (summary.go), and a Reader skips the segments
// that lack its name. Summaries are a cache beside the journal's folder: no backup or transfer has them,
// and a missing, damaged or outdated one is written again.
//
//	journal.summaries/00000000000000000001
//
// # Crashes
//
// The journal is flushed before the state, and the state holds the Mark up to which it
// knows the journal. Opening brings the journal back to the mark, since all beyond it
// comes again from the replicated log. Prepare only checks, so that the caller can make
// sure of that before Recover cuts anything:
//
//	crash                              at open
//	before the segment's commit        replay
//	segment committed, state not       cut the journal to the mark, replay
//	after a roll or a seal             unseal, cut, delete newer files, replay
//	while sealing, roll in the state   begin to seal anew
//	while packing                      delete the copy; the plain file counts
//	packed, the state ends within      write it plain again, unseal, cut, replay
//	while erasing                      delete the copy; the file counts, and Erase begins anew
//	files below Mark.First remain      delete them
//	journal behind the mark            ErrBehind: quarantine
//
// Apply only writes to the journal; it never decides from its content.
//
// # Retention
//
// Retain moves the first position, which is exact to the record, and says which
// streams are purged up to where: both hold for every later View. Files are
// another matter: Remove deletes those that lie wholly below the First that the
// state has on disk, oldest first, so that no state ever looks for one that is
// gone; the active segment stays. A reader that is older goes on in the file that
// it has open, and gets compacted at the next one that is gone. Hold keeps files
// for who copies them. Readers leave events out that a purge or a rule has ended (purges.go).
//
// Erase takes them out of the files, which it writes anew as Pack does. An erased record keeps its
// place, stream, revision and stamp, and no posting list has it. Its row keeps the hash with which
// it came, and so the segment its digest, whatever a node has erased by now. A node that fetches a
// file with events that it has erased before erases them again.
//
// # Reading
//
// A View is an immutable snapshot, taken without a lock; readers never wait for
// the writer nor the writer for them. A Reader plans each run by itself: the
// rarest list leads, the others skip to the positions that it finds, and no record is
// read that a list excludes. The lists of a category's streams stand side by side: all of their
// positions in a run are read at once, into a bit set (streamset.go). Once a Reader has met a chunk of a blob, it skips
// further chunks by their posting lists, and so reads only the chunks that no run covers yet.
// A Reader holds one bbolt read transaction at a time and checks
// as it goes that positions have no gap and that rows are whole.
//
// Damage comes out as store.ErrCorrupt with the file's name, never as a gap or a
// wrong record: rows by their CRC, missing chunks by position, damaged keys of
// posting lists by looking at both neighbours of where a search ended (probe),
// damaged pages by the cursors of store.BoltPages, and memory faults by guarded. Each bucket of
// posting lists has a checksum of its first and last key (store.RecordEnds), so that a damaged
// page number cannot pass a part of the bucket off as the whole. Seals, cuts and packing read in
// the same way, and so never copy a loss into sound pages. Scrub reads a sealed segment whole and
// compares its digest and its posting lists, before somebody needs the damaged part.
//
// # Concurrency
//
// Append is for one goroutine, Flush, and Pack, Erase or Summarize, for one at a time, all else for any. Locks, in
// order: Journal.packing (a whole Pack, Erase or Summarize), Journal.flushing (a whole Flush or Remove), Journal.holding,
// Journal.mu (replacing the snapshot; a few microseconds), segment.mu, pool.mu; no two segments' at
// once, and pool.mu never while a segment's is held. No lock is taken while streamSets.mu or summary.mu is held.
//
// # Reasons
//
// The sixteen runs of a segment are merged in pieces, because segments end at the same record on all nodes, and all
// would pause for the merge together. Unmerged runs would need sixteen searches for each name. A crash between pieces
// leaves a complete segment with a partial merge that nobody reads. Sealing has no goroutine of its own, because Close
// and retention would have to wait for a second owner of the file.
//
// Packing uses S2, and leaves 0.4 of the space. zstd would leave 0.33, but queries by type took three times as long.
// Larger rows would slow queries, because each event that is found costs a whole row. Packing is separate from sealing,
// so that finishing a seal after a crash stays cheap.
//
// Summaries are mapped files, because filters in the heap would make a node's memory grow with its history. Each block
// has a checksum, because a lost bit would hide events without an error. Queries by a prefix or an actor still search
// every segment. A process can map only so many files, so only the oldest 16,384 segments have a summary. There is no
// index over all segments, because retention, erasure and transfers work on single files.
package log
