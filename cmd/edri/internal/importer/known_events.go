package importer

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
)

const (
	maxKnownInMemory = 750_000 // about 20 MB
	firstBuckets     = 1 << 15
	slotBytes        = 16
	bucketBytes      = 64 * slotBytes
)

// knownEvents maps the identities of events to their records. The first events stay in memory, and all
// further events go to a hash table in a sparse temporary file. The zero value is empty.
//
// The file has levels, each with twice the buckets of the level before. An identity has one bucket in
// each level, and takes the first free slot of these buckets. So the table grows without moving a slot.
//
//	slot: | identity, 8 bytes | record, 8 bytes; 0 in a free slot |
type knownEvents struct {
	memory     map[uint64]recorded // has priority over the file
	file       *os.File
	unwritable bool // TMPDIR is full or read-only, so all further events stay in memory
	bucket     [bucketBytes]byte
}

// add keeps a record. Outside the window, events with different content may have one identity. The record that
// is replaced then moves to a key that depends on its content.
func (k *knownEvents) add(identity uint64, r recorded) {
	if replaced := k.put(identity, r); replaced != 0 && replaced.content() != r.content() {
		k.put(withContent(identity, replaced.content()), replaced)
	}
}

// find returns 0 for an unknown identity. Of several records, it prefers one with the given content.
func (k *knownEvents) find(identity uint64, content uint32) (recorded, error) {
	r, err := k.get(identity)
	if err != nil || r == 0 || r.content() == content {
		return r, err
	}
	same, err := k.get(withContent(identity, content))
	return cmp.Or(same, r), err
}

func withContent(identity uint64, content uint32) uint64 { return identity + 1 + uint64(content) }

func (k *knownEvents) put(identity uint64, r recorded) (replaced recorded) {
	replaced = k.memory[identity]
	if len(k.memory) >= maxKnownInMemory && replaced == 0 && !k.unwritable {
		var err error
		if replaced, err = k.write(identity, r); err == nil {
			return replaced
		}
		k.unwritable = true
	}
	if k.memory == nil {
		k.memory = make(map[uint64]recorded)
	}
	k.memory[identity] = r
	return replaced
}

// get returns 0 for an unknown identity.
func (k *knownEvents) get(identity uint64) (recorded, error) {
	if r := k.memory[identity]; r != 0 || k.file == nil {
		return r, nil
	}
	_, r, err := k.findSlot(identity)
	return r, err
}

func (k *knownEvents) close() {
	if k.file != nil {
		_ = k.file.Close() // it has no name
	}
}

func (k *knownEvents) write(identity uint64, r recorded) (replaced recorded, err error) {
	if k.file == nil {
		if k.file, err = unnamedFile(); err != nil {
			return 0, err
		}
	}
	offset, replaced, err := k.findSlot(identity)
	if err != nil {
		return 0, err
	}
	slot := binary.BigEndian.AppendUint64(k.bucket[:0], identity)
	_, err = k.file.WriteAt(binary.BigEndian.AppendUint64(slot, uint64(r)), offset)
	return replaced, err
}

// findSlot returns the slot that has an identity, or else the free slot for the identity.
func (k *knownEvents) findSlot(identity uint64) (offset int64, _ recorded, _ error) {
	for buckets := uint64(firstBuckets); ; buckets *= 2 {
		begin := int64(buckets-firstBuckets+identity%buckets) * bucketBytes
		n, err := k.file.ReadAt(k.bucket[:], begin)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, 0, fmt.Errorf("read the hashes of older events: %w", err)
		}
		clear(k.bucket[n:])
		for at := 0; at < bucketBytes; at += slotBytes {
			r := recorded(binary.BigEndian.Uint64(k.bucket[at+8:]))
			if r == 0 || binary.BigEndian.Uint64(k.bucket[at:]) == identity {
				return begin + int64(at), r, nil
			}
		}
	}
}
